import type { Review } from '../../api/generated'
import { foldCase } from '../../api/names'

/** The policies that a group, entity or role can give to a token. GitHub's mappings have them in `value`. */
export function policiesIn({ policies, token_policies, allowed_policies, value }: Record<string, unknown>): string[] {
  const mapped = typeof value === 'string' ? value.split(',') : []
  const names = [policies, token_policies, allowed_policies, mapped].flat().filter((name) => typeof name === 'string')
  return [...new Set(names.map((name) => foldCase(name.trim())).filter(Boolean))]
}

/** The access review never reports these as unused. */
export const isBuiltIn = (policy: string) => policy === 'root' || policy === 'default'

/** What the access review proves about a policy. Only the review covers tokens, and records that the user may not read. */
export function reviewedUse(policy: string, review?: { data: Review; warnings: string[] | null }): 'used' | 'unused' | 'unknown' {
  if (!review || isBuiltIn(policy)) return 'unknown'

  const { findings, counts, omissions } = review.data
  const unused = findings.filter(({ code }) => code === 'unused_policy')
  if (unused.some(({ holder }) => holder.name === policy)) {
    const skippedHolders = review.warnings?.some((warning) => omissions?.includes(warning))
    return skippedHolders ? 'unknown' : 'unused'
  }

  const truncated = (counts.unused_policy ?? 0) > unused.length
  return truncated ? 'unknown' : 'used'
}
