import { type Rule, rules } from './rules'

export interface PathSummary {
  path: string
  /** Undefined if only the text can tell, as with the legacy `policy = "deny"`. */
  capabilities?: string[]
}

export const denies = ({ capabilities }: PathSummary) => !!capabilities?.includes('deny')

function fromRule(text: string, { path, capabilities, more, from, to }: Rule): PathSummary {
  if (!more) return { path, capabilities }

  const keys = text.slice(from, to).match(/\b(policy|capabilities)"?\s*[=:]/g) ?? []
  return keys.length === 1 && capabilities.length > 0 ? { path, capabilities } : { path }
}

function fromJson(text: string): PathSummary[] | undefined {
  try {
    const blocks: Record<string, { capabilities?: string[]; policy?: string }>[] = [JSON.parse(text).path].flat()
    const entries = blocks.flatMap((block) => Object.entries(block))

    // The server merges repeated keys, whereas JSON.parse drops all but the last.
    if (text.match(/"(policy|capabilities)"\s*:/g)?.length !== entries.length) return undefined
    return entries.map(([path, rule]) => ({ path, capabilities: rule.capabilities?.map(String) }))
  } catch {
    return undefined
  }
}

/** Each path of a policy once. Denials come first, so that a shortened list keeps them. Undefined if the text is not understood. */
export function summarizePaths(text: string): PathSummary[] | undefined {
  const all = rules(text)?.map((rule) => fromRule(text, rule)) ?? fromJson(text)
  if (!all) return undefined

  const merged = new Map<string, PathSummary>()
  for (const rule of all) {
    const path = rule.path.replace(/^\//, '')
    const earlier = merged.get(path) ?? { path, capabilities: [] }

    if (denies(earlier) || denies(rule)) merged.set(path, { path, capabilities: ['deny'] })
    else if (earlier.capabilities && rule.capabilities) merged.set(path, { path, capabilities: [...new Set([...earlier.capabilities, ...rule.capabilities])] })
    else merged.set(path, { path })
  }

  return [...merged.values()].sort((a, b) => Number(denies(b)) - Number(denies(a)))
}
