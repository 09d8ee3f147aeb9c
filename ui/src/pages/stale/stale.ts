import { queryOptions } from '@tanstack/react-query'
import { reportOptions } from '../../api/access'
import type { Answer } from '../../api/answers'
import { read } from '../../api/client'
import { useMay } from '../../api/queries'

export type StaleSecret = Answer<'sys/kv/stale'>['data']['secrets'][number]
export type StaleFilter = { path?: string; unread_days?: string; expires_within?: string }

export const useMayListStale = () => useMay('sys/kv/stale', 'read')

export const staleSecrets = (filter: StaleFilter, limit: number) =>
  queryOptions({
    ...reportOptions,
    queryKey: ['stale', filter, limit],
    queryFn: ({ signal }) => read('sys/kv/stale', { signal, query: { ...filter, expires_within: filter.expires_within || undefined, limit } }),
  })

const urgency = ['expired', 'certificate_expired', 'expiring', 'certificate_expiring', 'rotation_due', 'invalid_setting', 'unread']

export const mostUrgentFirst = (secrets: StaleSecret[]) => [...secrets].sort((a, b) => urgency.indexOf(a.reason) - urgency.indexOf(b.reason))

export const reasonLabel = (reason: string) => reason.replaceAll('_', ' ')

/** Such as "2 expired, 1 unread". */
export const describeCounts = (counts: Record<string, number>) =>
  Object.entries(counts)
    .map(([reason, count]) => `${count.toLocaleString('en')} ${reasonLabel(count === 1 ? reason : reason.replace(/certificate|setting|rotation/, '$&s'))}`)
    .join(', ')
