import type { QueryClient } from '@tanstack/react-query'
import { list, read } from '../../api/client'
import type { Grant as ReportRow } from '../../api/generated'
import type { Operation } from '../../api/operations'
import { allows, capabilities } from '../../api/queries'
import { session } from '../../api/session'
import { isListing } from '../policies/kvPaths'
import { overlaps } from '../policies/patterns'
import { at } from '../secrets/kv'
import { findConflicts } from './conflicts'
import { type Grantee, granteePath } from './grants'
import { readHeldRules } from './heldRules'
import { fullPath, grantRules, isFolder, type Level, type Target } from './policy'

// What a grant does to somebody's access: predicted from their policies before the write, and checked by the server after it.

interface Context {
  client: QueryClient
  signal: AbortSignal
}

export interface Outcome {
  kind: 'good' | 'warn'
  text: string
}

const whoPath = 'sys/access/who'
const unverified = `The result could not be checked. That needs read and sudo on ${whoPath}.`

/** Who in this namespace has a capability on the target; undefined if that is not fully known. */
export async function whoMay(target: Target, capability: Operation, { client, signal }: Context): Promise<ReportRow[] | undefined> {
  const needsSecret = isFolder(target) && capability !== 'list'
  const path = fullPath(target) + (needsSecret ? '(any secret)' : '')

  try {
    const granted = await client.fetchQuery(capabilities([whoPath]))
    if (!allows(granted[whoPath], 'read', 'sudo')) return undefined

    const { data } = await read(whoPath, { signal, query: { path, capability, path_type: 'kv', limit: 10_000 } })
    if (data.total > data.grants.length) return undefined
    return data.grants.filter((row) => (row.namespace ?? '').replace(/\/$/, '') === session.namespace())
  } catch {
    return undefined
  }
}

/** A secret's rule also decides who may list a folder of the same name. */
async function affectsListing(target: Target, signal: AbortSignal) {
  if (isFolder(target)) return true
  const names = await list(at.metadata(target.kv, target.path), { signal }).catch(() => undefined)
  return names?.length !== 0
}

export async function predictEffect(target: Target, grantee: Grantee, level: Level, context: Context) {
  const report = await whoMay(target, 'read', context)
  const { held, assigned, unchecked } = await readHeldRules(target, grantee, report ?? [], context.signal)
  if (!report) unchecked.push('open sessions')

  const lists = await affectsListing(target, context.signal)
  const granted = grantRules(target, level).map((rule) => ({ ...rule, supported: rule.supported.filter((capability) => lists || !isListing(capability)) }))
  return { conflicts: findConflicts(granted, held), assigned, unchecked }
}

/** The rows about the grantee, including a person's users and tokens. */
function rowsOf(grantee: Grantee, report: ReportRow[] = []) {
  const isLogin = (row: ReportRow) => grantee.of === 'entity' && row.entity === grantee.name
  return report.filter((row) => row.path === granteePath(grantee) || isLogin(row))
}

const policiesOf = (rows: ReportRow[]) => [...new Set(rows.flatMap((row) => row.rules.map((rule) => rule.policy)))]

export async function checkGiven(target: Target, grantee: Grantee, level: Level, context: Context): Promise<Outcome> {
  const given = `${grantee.label} is now ${level === 'editor' ? 'an editor' : 'a viewer'}`
  const operations: Operation[] = isFolder(target) ? ['read', 'list', 'update'] : ['read', 'update']

  for (const operation of operations) {
    const report = await whoMay(target, operation, context)
    if (!report) return { kind: 'warn', text: `${given}. ${unverified}` }

    const rows = rowsOf(grantee, report)
    const expected = operation !== 'update' || level === 'editor'
    if (expected && rows.length === 0) {
      return { kind: 'warn', text: `${given}, but cannot ${operation} here. Another rule takes precedence, or the person is disabled.` }
    }
    if (!expected && rows.length > 0) return { kind: 'warn', text: `${given}, but can also edit through ${policiesOf(rows).join(', ')}.` }
  }

  // The reports omit a deny inside the folder, and one that only a login adds.
  const { conflicts, unchecked } = await predictEffect(target, grantee, level, context)
  const omitted = unchecked.length > 0 ? [`Not checked: ${unchecked.join(', ')}.`] : []
  return { kind: conflicts.length > 0 ? 'warn' : 'good', text: [`${given}.`, ...conflicts, ...omitted].join(' ') }
}

export async function checkRemoved(target: Target, grantee: Grantee, context: Context): Promise<Outcome> {
  const [readers, writers] = await Promise.all([whoMay(target, 'read', context), whoMay(target, 'update', context)])
  const remaining = policiesOf([...rowsOf(grantee, readers), ...rowsOf(grantee, writers)])
  if (remaining.length > 0) return { kind: 'warn', text: `Removed, but ${grantee.label} still has access through ${remaining.join(', ')}.` }

  // The reports omit access to a part of the folder.
  const { held, unchecked } = await readHeldRules(target, grantee, readers ?? [], context.signal)
  const onTarget = held.filter((rule) => grantRules(target, 'editor').some((own) => overlaps(own.path, rule.path)))
  const partial = new Set(onTarget.filter((rule) => !rule.capabilities.includes('deny')).map((rule) => rule.policy))
  const who = grantee.of === 'group' ? `members of ${grantee.name}` : grantee.label
  if (partial.size > 0) return { kind: 'warn', text: `Removed, but ${who} may still have some access through ${[...partial].join(', ')}.` }

  if (!readers || !writers) return { kind: 'warn', text: `Removed. ${unverified}` }
  if (unchecked.length > 0) return { kind: 'warn', text: `Removed. Not checked for other access: ${unchecked.join(', ')}.` }
  return { kind: 'good', text: `Removed. No other access was found for ${who}.` }
}
