import { infiniteQueryOptions, type QueryClient, useInfiniteQuery, useQuery } from '@tanstack/react-query'
import { useEffect, useMemo, useState } from 'react'
import { list, write } from '../../api/client'
import { ApiError } from '../../api/errors'
import type { SysTokenInfo } from '../../api/generated'
import { limited } from '../../api/limit'
import { foldForSearch } from '../../api/names'
import { useMay } from '../../api/queries'
import { actorName } from '../identity/actorName'
import { named } from '../identity/identity'
import { policiesOf } from './tokens'

const batchSize = 40
const rowsPerPage = 25
/** Each lookup writes to the audit log, so a search asks before it continues beyond this many. */
const lookupsPerSearch = 5000

export interface TokenRow {
  accessor: string
  token?: SysTokenInfo
  /** The label of its entity. */
  owner?: string
  error?: unknown
}

/** Returns no row for a token that has expired since it was listed. */
async function lookUp(client: QueryClient, accessor: string): Promise<TokenRow[]> {
  try {
    const queryFn = async () => (await write('auth/token/lookup-accessor', { accessor })).data
    return [{ accessor, token: await client.fetchQuery({ queryKey: ['tokens', 'about', accessor], queryFn, staleTime: 60_000, retry: false }) }]
  } catch (error) {
    return error instanceof ApiError && error.message.includes('invalid accessor') ? [] : [{ accessor, error }]
  }
}

/** The server lists only accessors, so names and policies cost one lookup for each token. */
const batches = (mayLookUp: boolean) =>
  infiniteQueryOptions({
    queryKey: ['tokens', 'accessors', mayLookUp],
    initialPageParam: '',
    queryFn: async ({ pageParam, signal, client }) => {
      const accessors = await list('auth/token/accessors', { query: { limit: batchSize, after: pageParam || undefined }, signal })
      const rows: TokenRow[][] = await Promise.all(accessors.map((accessor) => (mayLookUp ? limited(signal, () => lookUp(client, accessor)) : [{ accessor }])))
      return { rows: rows.flat(), last: accessors.at(-1) }
    },
    getNextPageParam: (batch) => batch.last,
    staleTime: 0, // the other tabs create and revoke tokens
    refetchOnWindowFocus: false,
  })

const loginName = (token?: SysTokenInfo) => token && actorName({ displayName: token.display_name, metadata: token.meta })

const anyContains = (texts: (string | undefined)[], typed: string) => !typed || texts.some((text) => foldForSearch(text ?? '').includes(foldForSearch(typed)))

/** Reads tokens until the matches fill the page, or none are left. */
export function useTokenSearch(name: string, policy: string, mayLookUp: boolean) {
  const query = useInfiniteQuery(batches(mayLookUp))
  const entities = useQuery({ ...named('entity'), enabled: useMay('identity/entity/id', 'list'), refetchOnWindowFocus: false })
  const owners = useMemo(() => new Map(entities.data?.map((e) => [e.id, e.label])), [entities.data])
  const [limits, setLimits] = useState({ rows: rowsPerPage, lookups: lookupsPerSearch, failures: batchSize })
  const all = (query.data?.pages ?? []).flatMap((batch) => batch.rows).map((row) => ({ ...row, owner: owners.get(row.token?.entity_id ?? '') }))
  const failed = all.filter((row) => row.error)
  const matches = all.filter(
    ({ accessor, owner, token }) =>
      (accessor.startsWith(name) || anyContains([owner, loginName(token), token?.display_name, token?.path], name)) &&
      anyContains(token ? policiesOf(token) : [], policy),
  )
  const continues = query.hasNextPage && !query.error && matches.length <= limits.rows && all.length < limits.lookups && failed.length < limits.failures
  useEffect(() => {
    if (continues && !query.isFetching) void query.fetchNextPage({ cancelRefetch: false })
  })
  return {
    query,
    rows: matches.slice(0, limits.rows),
    matches: matches.length,
    read: all.length,
    failed,
    ownersError: entities.error,
    searching: query.isFetching || continues || entities.isLoading,
    more: () => setLimits({ rows: limits.rows + rowsPerPage, lookups: all.length + lookupsPerSearch, failures: failed.length + batchSize }),
    retry: () => void Promise.all([query.refetch(), entities.error && entities.refetch()]),
  }
}
