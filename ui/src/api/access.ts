import { queryOptions } from '@tanstack/react-query'
import { read, write } from './client'
import type { Operation } from './operations'

// The reports of sys/access/.

/** The request that a report is about. Without path_type, the server adds data/ or metadata/ where KV version 2 needs it. */
export type AccessQuery = { path: string; capability?: Operation; path_type?: 'kv' | 'api' }
export type Subject = { role: string } | { accessor: string }

/** A report scans all policies, tokens or secrets. So it runs once when its view opens, and again only on request. */
export const reportOptions = { staleTime: Infinity, gcTime: 0, retry: false, refetchOnWindowFocus: false, refetchOnReconnect: false } as const

export const whoHasAccess = (query: AccessQuery, limit: number) =>
  queryOptions({
    ...reportOptions,
    queryKey: ['access', 'who', query, limit],
    queryFn: ({ signal }) => read('sys/access/who', { signal, query: { ...query, limit } }),
  })

/** Without a subject, it explains the session's own access. */
export const explainAccess = (query: AccessQuery, subject?: Subject) =>
  queryOptions({
    ...reportOptions,
    queryKey: ['access', 'explain', query, subject],
    queryFn: ({ signal }) => (subject ? write('sys/access/explain', { ...query, ...subject }, { signal }) : read('sys/access/explain-self', { signal, query })),
  })

/** The limit applies to each kind of finding. */
export const accessReview = (limit: number) =>
  queryOptions({
    ...reportOptions,
    queryKey: ['access', 'review', limit],
    queryFn: ({ signal }) => read('sys/access/review', { signal, query: { limit } }),
  })

export const dryRunPolicy = (name: string, policy: string, options?: PolicyOptions) => write(`sys/access/dry-run/${name}`, { policy, ...options, limit: 100 })

export interface PolicyOptions {
  allow_slashes_in_identity_templates?: boolean
  allow_wildcards_in_identity_templates?: boolean
}
