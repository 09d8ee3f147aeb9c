import { type QueryClient, queryOptions } from '@tanstack/react-query'
import { reportOptions } from '../../../api/access'
import { prefixFrom } from '../../../api/namespace'
import { allows, capabilities } from '../../../api/queries'
import { session } from '../../../api/session'
import { type AuditRecord, lacksDevice, noFilter, search } from '../../audit/audit'
import { missingNodes } from '../../audit/Coverage'
import type { Right } from './rights'
import { findRights, hasManyTokens, lookUpTokens } from './tokens'

// The server stores no time of a login, so these come from the audit log and from open sessions. Neither can prove "never".

export interface SignIn {
  entityId: string
  /** Milliseconds since 1970. */
  time: number
  /** Whether a later sign-in would have been found too. */
  isLatest: boolean
}

export interface SignIns {
  byEntity: Map<string, SignIn>
  /** What could be searched, in words. */
  sources: string[]
  gaps: string[]
  /** Whether more rounds would search more of the audit log. */
  hasMore: boolean
}

interface Context {
  client: QueryClient
  signal: AbortSignal
}

const searchRights: Right[] = [['sys/internal/audit/search', 'read', 'sudo']]

async function hasRights(client: QueryClient, rights: Right[]) {
  const granted = await client.fetchQuery(capabilities(rights.map(([path]) => path)))
  return rights.every(([path, ...needs]) => allows(granted[path], ...needs))
}

/** A login that waits for its second factor has no token yet. It ends at sys/mfa/validate. */
function signInOf({ time, error, request, response }: AuditRecord, namespace: string) {
  const auth = response?.auth
  const isHere = (request.namespace?.path ?? '') === namespace
  if (error || !isHere || !auth?.client_token || !auth.entity_id || request.path.startsWith('auth/token/')) return undefined

  return { entityId: auth.entity_id, time: Date.parse(time) }
}

/** `gaps` says why a sign-in may be missing. */
async function searchLog(mounts: string[], rounds: number, { client, signal }: Context) {
  const unsearched = (reason: string) => ({ signIns: [], gaps: [`The audit log was not searched: ${reason}.`], isSearched: false, hasMore: false })
  if (!(await hasRights(client, searchRights))) return unsearched('your token may not search it')

  const searchAt = (path: string) => search({ ...noFilter, path }, '', { signal, limit: 1000, rounds, isEnough: () => false })
  const pages = await Promise.all([...mounts, 'sys/mfa/validate'].map(searchAt)).catch((error: Error) => error)
  if (pages instanceof Error) return unsearched(lacksDevice(pages) ? 'there is no file audit device' : 'the request failed')

  const hasMore = pages.some((page) => page.next)
  const gaps = missingNodes(pages)
  if (pages.some((page) => page.skipped_lines > 0)) gaps.push('Damaged or oversized records were skipped.')
  if (hasMore) gaps.push('Only the newest part of the audit log was searched.')

  const namespace = prefixFrom('', session.namespace())
  const found = pages.flatMap((page) => page.records).flatMap((record) => signInOf(record, namespace) ?? [])
  return { signIns: found.map((signIn) => ({ ...signIn, isLatest: gaps.length === 0 })), gaps, isSearched: true, hasMore }
}

/** Each lookup writes to the audit log, so a namespace with many tokens is skipped. */
async function searchSessions({ client, signal }: Context): Promise<SignIn[] | undefined> {
  if (!(await hasRights(client, findRights)) || (await hasManyTokens(signal))) return undefined

  const tokens = await lookUpTokens((token) => !token.path.startsWith('auth/token/'), signal)
  return tokens.map((token) => ({ entityId: token.entity_id, time: token.creation_time * 1000, isLatest: false }))
}

/** The latest known sign-in of each entity. `mounts` are API paths of auth methods, and `rounds` limits the requests for each. */
export const signIns = (mounts: string[], rounds: number) =>
  queryOptions({
    ...reportOptions,
    queryKey: ['tokens', 'sign-ins', mounts, rounds],
    queryFn: async (context): Promise<SignIns> => {
      // The log comes second, so that it has the login of every session.
      const sessions = await searchSessions(context).catch(() => undefined)
      const log = await searchLog(mounts, rounds, context)

      // A token's time is in whole seconds, so the record of the same login sorts after it.
      const oldestFirst = [...(sessions ?? []), ...log.signIns].sort((a, b) => a.time - b.time)
      const sources = [...(log.isSearched ? ['the current audit log'] : []), ...(sessions ? ['open sessions'] : [])]
      return { byEntity: new Map(oldestFirst.map((signIn) => [signIn.entityId, signIn])), sources, gaps: log.gaps, hasMore: log.hasMore }
    },
  })
