import { comparePrecedence, overlaps, samePattern } from '../policies/patterns'
import type { GrantRule } from './policy'

/** A rule that the person, the group or one of its members already has. `more`: it has settings besides capabilities. */
export interface HeldRule {
  policy: string
  path: string
  capabilities: string[]
  more: boolean
}

/** Describes where a grant would not simply add to the held rules, because only the most specific rule applies. */
export function findConflicts(granted: GrantRule[], held: HeldRule[]): string[] {
  const conflicts = granted.flatMap((rule) => held.filter((other) => overlaps(rule.path, other.path)).map((other) => describeConflict(rule, other)))
  return [...new Set(conflicts)].filter((text) => text !== undefined)
}

function describeConflict(rule: GrantRule, other: HeldRule): string | undefined {
  const source = `${other.path} in the policy ${other.policy}`
  const grantWins = comparePrecedence(rule.path, other.path) > 0

  if (other.capabilities.includes('deny')) return grantWins ? `This overrides the deny on ${source}.` : `The deny on ${source} still applies.`
  if (samePattern(rule.path, other.path)) return undefined

  if (!grantWins) {
    const missing = rule.capabilities.filter((capability) => !other.capabilities.includes(capability))
    return missing.length > 0 ? `The rule ${source} takes precedence, and lacks ${missing.join(', ')}.` : undefined
  }

  const lost = other.capabilities.filter((capability) => rule.supported.includes(capability) && !rule.capabilities.includes(capability))
  const effects = []
  if (lost.length > 0) effects.push(`This takes away ${lost.join(', ')} on ${rule.path}, which the policy ${other.policy} allows.`)
  if (other.more) effects.push(`This lifts the restrictions on ${source}.`)
  return effects.join(' ') || undefined
}
