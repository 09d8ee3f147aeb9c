import { isListing } from '../policies/kvPaths'
import { comparePrecedence, overlaps, samePattern } from '../policies/patterns'
import { rules } from '../policies/rules'
import type { GrantRule } from './policy'

/** A rule that the person, the group or one of its members already has. */
export interface HeldRule {
  policy: string
  path: string
  capabilities: string[]
  /** It constrains parameters, requires wrapping or filters lists. */
  restricted: boolean
}

/** Undefined if the policy is JSON, or has a rule in the legacy form `policy = "deny"`. */
export function parseHeldRules(policy: string, text: string): HeldRule[] | undefined {
  const parsed = rules(text)?.map((rule) => ({ ...rule, settings: rule.more ? text.slice(rule.at.open, rule.to) : '' }))
  if (parsed?.some(({ settings }) => /\bpolicy"?\s*=/i.test(settings))) return undefined

  return parsed?.map(({ path, capabilities, settings }) => ({
    policy,
    path,
    capabilities,
    restricted: /_parameters|_wrapping_ttl|_filter_path/i.test(settings),
  }))
}

/** Whether the server chooses between the two rules for some request. It matches a list both with and without the final slash. */
export function competes(rule: GrantRule, path: string) {
  if (overlaps(rule.path, path)) return true

  const listed = rule.path.endsWith('/*') ? rule.path.slice(0, -2) : `${rule.path}/`
  return rule.supported.includes('list') && overlaps(listed, path)
}

/** Describes where a grant would not simply add to the held rules, because only the most specific rule applies. */
export function findConflicts(granted: GrantRule[], held: HeldRule[]): string[] {
  const conflicts = held.flatMap((other) => {
    const rivals = granted.filter((rule) => competes(rule, other.path))
    return [...rivals.map((rule) => describeOverride(rule, other)), describeLoss(rivals, other)]
  })
  return [...new Set(conflicts)].filter((text) => text !== undefined)
}

const takesPrecedence = (rule: GrantRule, other: HeldRule) => comparePrecedence(rule.path, other.path) > 0

/** The capabilities for which two competing rules match the same request. */
const contested = (rule: GrantRule, other: HeldRule) => (overlaps(rule.path, other.path) ? rule.supported : rule.supported.filter(isListing))

function describeOverride(rule: GrantRule, other: HeldRule): string | undefined {
  const source = `${other.path} in the policy ${other.policy}`
  const grantWins = takesPrecedence(rule, other)
  const wanted = contested(rule, other).filter((capability) => rule.capabilities.includes(capability))
  if (wanted.length === 0) return undefined

  if (other.capabilities.includes('deny')) return grantWins ? `This overrides the deny on ${source}.` : `The deny on ${source} still applies.`
  if (samePattern(rule.path, other.path)) return undefined
  if (grantWins) return other.restricted ? `This lifts the restrictions on ${source}.` : undefined

  const missing = wanted.filter((capability) => !other.capabilities.includes(capability))
  return missing.length > 0 ? `The rule ${source} takes precedence, and lacks ${missing.join(', ')}.` : undefined
}

function describeLoss(rivals: GrantRule[], other: HeldRule): string | undefined {
  if (other.capabilities.includes('deny')) return undefined

  const losses = rivals.flatMap((rule) => {
    const lost = contested(rule, other).filter((capability) => other.capabilities.includes(capability) && !rule.capabilities.includes(capability))
    return takesPrecedence(rule, other) && lost.length > 0 ? `${lost.join(', ')} on ${rule.path}` : []
  })
  return losses.length > 0 ? `The policy ${other.policy} already allows more. This takes away ${losses.join('; ')}.` : undefined
}
