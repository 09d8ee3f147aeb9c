import { queryOptions } from '@tanstack/react-query'
import { reportOptions } from '../../../api/access'
import { prefixFrom } from '../../../api/namespace'
import { allows, capabilities } from '../../../api/queries'
import { session } from '../../../api/session'
import { type AuditRecord, lacksDevice, noFilter, search } from '../../audit/audit'
import { missingNodes } from '../../audit/Coverage'

// The server stores no time of a login, so these come from the audit log, which cannot prove "never".

export interface SignIns {
  /** Milliseconds since 1970, by entity ID. */
  byEntity: Map<string, number>
  /** What was searched, and why a sign-in may be missing. */
  coverage: string
  isComplete: boolean
  /** Whether more rounds would search more of the audit log. */
  hasMore: boolean
}

const searchPath = 'sys/internal/audit/search'

const unknown = (reason: string): SignIns => ({ byEntity: new Map(), coverage: `Sign-ins are unknown: ${reason}.`, isComplete: false, hasMore: false })

/** A login that waits for its second factor has no token yet. It ends at sys/mfa/validate. */
function signInOf({ time, error, request, response }: AuditRecord, namespace: string) {
  const auth = response?.auth
  const isHere = (request.namespace?.path ?? '') === namespace
  if (error || !isHere || !auth?.client_token || !auth.entity_id || request.path.startsWith('auth/token/')) return undefined

  return { entityId: auth.entity_id, time: Date.parse(time) }
}

/** The latest known sign-in of each entity. `mounts` are API paths of auth methods, and `rounds` limits the requests for each. */
export const signIns = (mounts: string[], rounds: number) =>
  queryOptions({
    ...reportOptions,
    queryKey: ['sign-ins', mounts, rounds],
    queryFn: async ({ client, signal }): Promise<SignIns> => {
      const granted = await client.fetchQuery(capabilities([searchPath]))
      if (!allows(granted[searchPath], 'read', 'sudo')) return unknown('your token may not search the audit log')

      const searchAt = (path: string) => search({ ...noFilter, path }, '', { signal, limit: 1000, rounds, isEnough: () => false })
      const pages = await Promise.all([...mounts, 'sys/mfa/validate'].map(searchAt)).catch((error: Error) => error)
      if (pages instanceof Error) return unknown(lacksDevice(pages) ? 'there is no file audit device' : 'the search of the audit log failed')

      const hasMore = pages.some((page) => page.next)
      const gaps = missingNodes(pages)
      if (pages.some((page) => page.skipped_lines > 0)) gaps.push('Damaged or oversized records were skipped.')
      if (hasMore) gaps.push('Only the newest part of the log was searched.')

      const namespace = prefixFrom('', session.namespace())
      const found = pages.flatMap((page) => page.records).flatMap((record) => signInOf(record, namespace) ?? [])
      const oldestFirst = found.sort((a, b) => a.time - b.time)
      return {
        byEntity: new Map(oldestFirst.map(({ entityId, time }) => [entityId, time])),
        coverage: ['Sign-ins come from the current audit log, so some may be missing.', ...gaps].join(' '),
        isComplete: gaps.length === 0,
        hasMore,
      }
    },
  })
