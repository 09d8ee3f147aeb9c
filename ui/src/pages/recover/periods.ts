import type { SysStoredSnapshot as StoredSnapshot } from '../../api/generated'
import { same } from '../secrets/data'
import type { Secret } from '../secrets/kv'
import { changes } from '../secrets/merge'

export type { StoredSnapshot }

/** What a snapshot has at a path. With neither field, the secret did not exist. */
export interface Finding {
  secret?: Secret
  /** Why the snapshot could not be checked. */
  error?: string
}

/** Consecutive snapshots in which a secret is the same. */
export interface Period extends Finding {
  newest: StoredSnapshot
  oldest: StoredSnapshot
  count: number
}

/** Snapshots of different writers are not on one timeline. */
const comparable = (a: Period, b: Period) => !a.error && !b.error && a.oldest.writer_id === b.newest.writer_id && a.oldest.own === b.newest.own

/** Adds the next older snapshot to `periods`, which are sorted newest first. */
export function addFinding(periods: Period[], snapshot: StoredSnapshot, finding: Finding): Period[] {
  const next = { ...finding, newest: snapshot, oldest: snapshot, count: 1 }
  const last = periods.at(-1)
  if (!last || !comparable(last, next) || !same(last.secret ?? null, next.secret ?? null)) return [...periods, next]
  return [...periods.slice(0, -1), { ...last, oldest: snapshot, count: last.count + 1 }]
}

/** Describes what changed since the period before, without values. Undefined if that is unknown. */
export function describeChange(period: Period, before?: Period): string | undefined {
  if (!before || !comparable(period, before)) return undefined
  const [from, to] = [before.secret, period.secret]
  if (!to) return from?.version ? 'Removed permanently' : 'Deleted'
  if (!to.data) return to.destroyed ? 'Destroyed' : 'Deleted'
  if (!from) return 'Created'
  if (!from.data) return from.version === to.version ? 'Restored' : 'Written again'
  const changed = changes(from.data, to.data)
  const parts = Object.entries({ changed: 'Changed', added: 'Added', removed: 'Removed' }).flatMap(([kind, verb]) => {
    const keys = changed.filter((c) => c.kind === kind).map((c) => c.key)
    return keys.length === 0 ? [] : `${verb} ${keys.slice(0, 5).join(', ')}${keys.length > 5 ? ` and ${keys.length - 5} more` : ''}`
  })
  return parts.join('. ') || 'Written with the same value'
}
