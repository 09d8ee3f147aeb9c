import { type QueryKey, type UseQueryOptions, useQuery } from '@tanstack/react-query'
import { type ReactNode, useState } from 'react'
import { readFields } from '../api/client'
import type { Fields } from '../api/records'
import { Loaded } from './parts'

/** Like useQuery, for a record that a form edits: it has no data until the record was read for this form, whatever the cache holds. */
export function useFresh<Read, Data = Read, Key extends QueryKey = QueryKey>(options: UseQueryOptions<Read, Error, Data, Key>) {
  const { data, dataUpdatedAt, error, isFetchedAfterMount, isSuccess, refetch } = useQuery({ ...options, staleTime: 0, refetchOnMount: 'always' })

  // Data that was read for this form stays through a later error, and so does the user's input.
  const [readAt, setReadAt] = useState<number>()
  if (isFetchedAfterMount && isSuccess && readAt !== dataUpdatedAt) setReadAt(dataUpdatedAt)

  const isFresh = isFetchedAfterMount && (isSuccess || readAt === dataUpdatedAt)
  return { data: isFresh ? data : undefined, error: isFetchedAfterMount ? error : null, refetch }
}

/** Reads the record at `path` when a form opens, because the page behind that form may be old. */
export function Fresh<T = Fields>({ path, children }: { path: string; children: (stored: T) => ReactNode }) {
  const found = useFresh({ queryKey: ['record', path], queryFn: async ({ signal }) => (await readFields(path, { signal })).data as T })
  return <Loaded of={found}>{children}</Loaded>
}
