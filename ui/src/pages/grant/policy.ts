import { isListing } from '../policies/kvPaths'
import { rules } from '../policies/rules'
import type { Kv } from '../secrets/kv'

export const levels = ['viewer', 'editor'] as const
export type Level = (typeof levels)[number]

/** A secret, or a folder if `path` is empty or ends in a slash. */
export interface Target {
  kv: Kv
  path: string
}

export interface GrantRule {
  path: string
  capabilities: string[]
  /** The capabilities that would have an effect on this path. */
  supported: string[]
}

export const fullPath = ({ kv, path }: Target) => kv.mount + path
export const isFolder = (target: Target) => fullPath(target).endsWith('/')

/** The part of the path that a policy would not take literally. Policies have no way to escape it. */
export const specialPart = (target: Target) => /\*|(?<=^|\/)\+(?=\/|$)|\{\{|\}\}|\$\{|\p{Cc}/u.exec(fullPath(target))?.[0]

const onSecrets = ['create', 'read', 'update', 'patch', 'delete', 'recover', 'subscribe']
const kvCapabilities = [...onSecrets, 'list', 'scan']

/** The capabilities that have an effect in each section of a KV version 2 mount. */
const sectionCapabilities = {
  data: onSecrets,
  metadata: kvCapabilities,
  subkeys: ['read', 'recover'],
  delete: ['update', 'subscribe'],
  undelete: ['update', 'subscribe'],
}
type Section = keyof typeof sectionCapabilities

// No grant has scan, because it shows the names in a subfolder despite a deny on that subfolder.
// Existing grants are recognized by their text. After any change to it, they show as modified.

const viewerSections: [Section, string[]][] = [
  ['data', ['read']],
  ['metadata', ['read', 'list']],
  ['subkeys', ['read']],
]

// An editor cannot write metadata, because lowering max_versions destroys versions.
const editorSections: [Section, string[]][] = [
  ['data', ['create', 'read', 'update', 'patch', 'delete']],
  ['metadata', ['read', 'list']],
  ['subkeys', ['read']],
  ['delete', ['update']],
  ['undelete', ['update']],
]

export function grantRules(target: Target, level: Level): GrantRule[] {
  if (specialPart(target)) throw new Error(`A policy cannot name exactly ${fullPath(target)}.`)

  const folder = isFolder(target)
  const rule = (section: string, capabilities: string[], supported: string[]) => ({
    path: target.kv.mount + section + target.path + (folder ? '*' : ''),
    capabilities: capabilities.filter((capability) => folder || !isListing(capability)),
    supported,
  })

  if (!target.kv.v2) {
    // An editor cannot delete, because that is permanent in version 1.
    const capabilities = level === 'editor' ? ['create', 'read', 'update'] : ['read']
    return [rule('', [...capabilities, 'list'], kvCapabilities)]
  }

  const sections = level === 'editor' ? editorSections : viewerSections
  return sections.map(([section, capabilities]) => rule(`${section}/`, capabilities, sectionCapabilities[section]))
}

const header = (target: Target, level: Level) => `# Created by "Give access": ${level} of ${JSON.stringify(fullPath(target))}`

export function policyText(target: Target, level: Level) {
  const lines = grantRules(target, level).map(({ path, capabilities }) => `path ${JSON.stringify(path)} { capabilities = ["${capabilities.join('", "')}"] }`)
  return `${[header(target, level), ...lines].join('\n')}\n`
}

/** Whether a policy was generated for the target, even if it was edited since. Paths such as a/b and a-b share a name prefix. */
export function isPolicyFor(target: Target, level: Level, text: string) {
  if (text.includes(header(target, level))) return true

  const paths = grantRules(target, level).map((rule) => rule.path)
  return rules(text)?.some((rule) => paths.includes(rule.path)) ?? true
}

function namePrefix(path: string, level: Level) {
  const words =
    path
      .toLowerCase()
      .slice(0, 80)
      .match(/[a-z0-9]+/g) ?? []
  return [level, ...words].join('-')
}

/** The suffix is random, so that no role, token or manifest can claim the name before the policy exists. */
export function newPolicyName(path: string, level: Level) {
  const suffix = Array.from(crypto.getRandomValues(new Uint8Array(5)), (byte) => byte.toString(16).padStart(2, '0'))
  return `${namePrefix(path, level)}-${suffix.join('')}`
}

/** The level that a policy's name suggests. Only its text proves it. */
export function levelInName(target: Target, name: string) {
  const prefix = /^(.*)-[0-9a-f]{10}$/.exec(name)?.[1]
  return levels.find((level) => prefix === namePrefix(fullPath(target), level))
}
