import { queryOptions, useInfiniteQuery, useQueries } from '@tanstack/react-query'
import { useState } from 'react'
import { list, write } from '../../api/client'
import type { SysTokenInfo } from '../../api/generated'
import { useMay } from '../../api/queries'
import { Badge, Button, Empty, Loading, Problem, SearchField, Table } from '../../kit'
import { When } from '../../kit/When'
import { pageSize } from './tokens'

// The server lists accessors alone: what tokens are is asked of each that is shown, so few are at once.
const step = 20
const about = (accessor: string) =>
  queryOptions({
    queryKey: ['tokens', 'about', accessor],
    retry: false,
    staleTime: 60_000,
    queryFn: async ({ signal }) => (await write('auth/token/lookup-accessor', { accessor }, { signal })).data,
  })

interface Row {
  accessor: string
  data?: SysTokenInfo
  error?: unknown
}

/** All tokens there are, by their accessors. */
export function Accessors({ onOpen }: { onOpen: (accessor: string) => void }) {
  const [filter, setFilter] = useState('')
  const found = useInfiniteQuery({
    queryKey: ['tokens', 'accessors'],
    initialPageParam: '',
    queryFn: ({ pageParam, signal }) => list('auth/token/accessors', { query: { limit: pageSize, after: pageParam || undefined }, signal }),
    getNextPageParam: (last) => (last.length === pageSize ? last.at(-1) : undefined),
  })
  const mayLook = useMay('auth/token/lookup-accessor', 'update')
  const [most, setMost] = useState(step)
  const all = found.data?.pages.flat() ?? []
  const fitting = all.filter((a) => a.toLowerCase().includes(filter.trim().toLowerCase()))
  const shown = fitting.slice(0, most)
  const known = useQueries({ queries: mayLook ? shown.map(about) : [] })
  if (found.error) return <Problem error={found.error} retry={() => void found.refetch()} />
  if (!found.data) return <Loading />
  const rows = shown.map((accessor, i) => ({ accessor, ...known[i] }))
  const more = () => {
    setMost(most + step)
    if (fitting.length < most + step && found.hasNextPage) void found.fetchNextPage()
  }
  return (
    <div className="stack">
      <SearchField
        label={`Filter the accessors of ${all.length.toLocaleString('en')}${found.hasNextPage ? ' or more' : ''} tokens`}
        value={filter}
        onChange={setFilter}
      />
      <div className="card">
        <Table
          label="Accessors of tokens"
          rows={rows}
          id={(r) => r.accessor}
          empty={
            <Empty icon="clock" title="No matches">
              <p>None of the accessors loaded so far contains “{filter}”.</p>
            </Empty>
          }
          columns={[
            {
              head: 'Accessor',
              cell: (r) => (
                <button type="button" className="link mono" onClick={() => onOpen(r.accessor)}>
                  {r.accessor}
                </button>
              ),
            },
            ...(mayLook
              ? [
                  {
                    head: 'Name',
                    cell: (r: Row) =>
                      r.data ? <span className="break">{r.data.display_name || r.data.path}</span> : r.error ? <span className="muted">expired</span> : '…',
                  },
                  {
                    head: 'Policies',
                    cell: (r: Row) =>
                      r.data && (
                        <span className="row">
                          {[...new Set([...r.data.policies, ...(r.data.identity_policies ?? [])])].map((p) => (
                            <Badge key={p}>{p}</Badge>
                          ))}
                        </span>
                      ),
                  },
                  { head: 'Expires', cell: (r: Row) => r.data && (r.data.expire_time ? <When at={r.data.expire_time} /> : 'never') },
                ]
              : []),
          ]}
        />
        {(fitting.length > most || found.hasNextPage) && (
          <div className="card-body">
            <div>
              <Button busy={found.isFetchingNextPage} onPress={more}>
                Show more
              </Button>
            </div>
          </div>
        )}
      </div>
    </div>
  )
}
