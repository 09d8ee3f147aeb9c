import type { Mounts } from '../../api/queries'
import { comparePrecedence, covers, overlaps, samePattern } from './patterns'
import { addRule, type Rule, rules, setCapabilities, setPath } from './rules'

const sections = ['config', 'data', 'delete', 'destroy', 'metadata', 'subkeys', 'undelete']

export const isListing = (capability: string) => capability === 'list' || capability === 'scan'

/** A rule that does not do what it seems to. */
export interface Hint {
  kind: 'path' | 'listing'
  rule: Rule
  mount: string
  /** The rule's capabilities that have no effect. */
  ineffective: string[]
  /** The path that was probably meant. */
  meant?: string
  /** `apply` returns the corrected policy. */
  fix?: { label: string; apply: (text: string) => string }
}

/** A rule in a mount. `prefix` is the mount as the rule writes it, and `rest` follows it. */
interface Located {
  rule: Rule
  mount: string
  prefix: string
  rest: string
}

/** The mistakes in a policy's rules for KV version 2 mounts. */
export function kvHints(text: string, mounts: Mounts['secret']): Hint[] {
  const versioned = Object.keys(mounts).filter((path) => mounts[path]?.type === 'kv' && mounts[path].options?.version === '2')
  const all = rules(text) ?? []

  return all.flatMap((rule) => {
    const located = versioned.map((mount) => locate(rule, mount)).find(Boolean)
    return (located && hintFor(located, all)) ?? []
  })
}

function locate(rule: Rule, mount: string): Located | undefined {
  const names = mount.split('/').slice(0, -1)
  const segments = rule.path.replace(/^\//, '').split('/')
  if (!names.every((name, i) => segments[i] === name || segments[i] === '+')) return undefined

  return { rule, mount, prefix: `${segments.slice(0, names.length).join('/')}/`, rest: segments.slice(names.length).join('/') }
}

function hintFor(located: Located, all: Rule[]): Hint | undefined {
  const { rule, mount, prefix, rest } = located
  const [first = ''] = rest.split('/')
  if (!rest || first === '+' || first.includes('{{')) return undefined

  const endsInGlob = first === rest && first.endsWith('*')
  const [section, another] = sections.filter((name) => (endsInGlob ? name.startsWith(first.slice(0, -1)) : name === first))
  if (!section && prefix === mount) return pathHint(located)
  if (section !== 'data' || another || rule.capabilities.includes('deny')) return undefined
  return listingHint(located, endsInGlob ? '*' : rest.slice('data/'.length), all)
}

function pathHint({ rule, mount, rest }: Located): Hint {
  const onlyLists = rule.capabilities.length > 0 && rule.capabilities.every(isListing)
  const meant = `${mount}${onlyLists ? 'metadata' : 'data'}/${rest}`
  return { kind: 'path', rule, mount, meant, ineffective: rule.capabilities, fix: { label: 'Use this path', apply: (text) => setPath(text, rule, meant) } }
}

/** The fix leaves list on data/, because a list filter in another policy may check it. */
function listingHint({ rule, mount, prefix }: Located, name: string, all: Rule[]): Hint | undefined {
  const wanted = rule.capabilities.filter(isListing)
  if (wanted.length === 0) return undefined

  const meant = `${prefix}metadata/${name}`
  const [best] = all.filter((other) => covers(other.path, meant)).sort((a, b) => comparePrecedence(b.path, a.path))
  const deciding = all.filter((other) => best && samePattern(other.path, best.path))
  const granted = [...new Set(deciding.flatMap((other) => other.capabilities))]
  if (granted.includes('deny')) return { kind: 'listing', rule, mount, meant, ineffective: wanted }

  const ineffective = wanted.filter((capability) => !granted.includes(capability))
  if (ineffective.length === 0) return undefined

  const hint: Hint = { kind: 'listing', rule, mount, meant, ineffective }
  const label = 'Allow listing'
  if (best && samePattern(best.path, meant)) {
    return { ...hint, fix: { label, apply: (text) => setCapabilities(text, best, [...best.capabilities, ...ineffective]) } }
  }

  // A narrower rule inherits nothing. It can repeat the wider rule's capabilities, but would drop its other settings.
  if (deciding.some((other) => other.more)) return hint

  // It would also override a rule for a part of the folder, such as metadata/+/private/*.
  const partial = all.filter((other) => overlaps(other.path, meant) && !covers(other.path, meant))
  if (partial.some((other) => comparePrecedence(meant, other.path) > 0)) return hint

  return { ...hint, fix: { label, apply: (text) => addRule(text, meant, [...granted, ...ineffective]) } }
}
