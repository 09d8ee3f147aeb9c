import { infiniteQueryOptions } from '@tanstack/react-query'
import { write } from '../../api/client'
import { prefixFrom } from '../../api/namespace'
import { allows, type Capability } from '../../api/queries'
import { session } from '../../api/session'
import { type Filter, noFilter, type Page, search, since } from './audit'

export const exportPath = 'sys/storage/export'
const searchPath = 'sys/internal/audit/search'

/** Where a search for reads continues. */
interface Progress {
  namespace: string
  from: string
  pending: { filter: Partial<Filter>; cursor: string }[]
  seeksUnwraps: boolean
}

const fromNewest = (filter: Partial<Filter>) => ({ filter, cursor: '' })

/** Prefers the token's own namespace, because a search in a child cannot tell the parent's tokens apart. */
async function namespaceToSearch() {
  const home = session.home()
  if (home === session.namespace()) return home

  const granted = (await write('sys/capabilities-self', { paths: [searchPath] }, { namespace: home })).data as Record<string, Capability[]>
  return allows(granted[searchPath], 'read', 'sudo') ? home : session.namespace()
}

async function start(path: string, period: string): Promise<Progress> {
  const namespace = await namespaceToSearch()
  const filters: Partial<Filter>[] = [{ operation: 'read', path: prefixFrom(namespace, session.namespace()) + path, exact: true }, { operation: 'recover' }]
  if (namespace === '') filters.push({ operation: 'update', path: exportPath, exact: true })

  return { namespace, from: period && since(Number(period)), pending: filters.map(fromNewest), seeksUnwraps: false }
}

/** Continues each pending search for a bounded number of requests. */
async function advance(progress: Progress, rounds: number, signal: AbortSignal) {
  const { namespace, from } = progress
  const queue = [...progress.pending]
  const next: Progress = { ...progress, pending: [] }
  const results: Page[] = []

  for (const { filter, cursor } of queue) {
    const result = await search({ ...noFilter, ...filter, from }, cursor, {
      signal,
      namespace,
      limit: 1000,
      rounds,
      isEnough: (records) => records.length >= 10_000,
    })
    results.push(result)
    if (result.next) next.pending.push({ filter, cursor: result.next })

    if (!next.seeksUnwraps && result.records.some((r) => r.response?.wrap_info)) {
      next.seeksUnwraps = true
      queue.push(fromNewest({ path: 'sys/wrapping/' }), fromNewest({ operation: 'read', path: 'cubbyhole/response' }))
    }
  }
  return { ...next, results }
}

/** The records that may be reads of the secret at `path`. `period` is in seconds, or '' for the whole log. `rounds` limits each search's requests. */
export const readSearch = (path: string, period: string, rounds: number) =>
  infiniteQueryOptions({
    queryKey: ['audit', 'reads', path, period, rounds],
    initialPageParam: undefined as Progress | undefined,
    queryFn: async ({ pageParam, signal }) => advance(pageParam ?? (await start(path, period)), rounds, signal),
    getNextPageParam: (last) => (last.pending.length > 0 ? last : undefined),
    staleTime: Infinity,
    gcTime: 0, // every visit searches again
    structuralSharing: false,
    retry: false,
  })
