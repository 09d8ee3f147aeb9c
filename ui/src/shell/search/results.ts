import { useQuery } from '@tanstack/react-query'
import type { LinkProps } from '@tanstack/react-router'
import { useEffect, useState } from 'react'
import { write } from '../../api/client'
import { type Mounts, mounts } from '../../api/queries'
import { type Item, itemLink } from '../../pages/usable/usable'
import { type NavEntry, useNavEntries } from '../nav'

export interface Result {
  text: string
  kind: string
  link: LinkProps
}

/** Milliseconds between the last key and the request. */
const debounce = 150

const account: Result = { text: 'Your account: password and second factors', kind: 'page', link: { to: '/account' } }

const page = (entry: NavEntry): Result => ({ text: entry.label, kind: 'page', link: { to: entry.to as LinkProps['to'] } })

const tabs = (entry: NavEntry) =>
  Object.entries(entry.tabs ?? {}).map(
    ([tab, label]): Result => ({ text: `${entry.label}: ${label}`, kind: 'page', link: { ...page(entry).link, search: { tab } } }),
  )

function mountResults(all: Mounts | undefined): Result[] {
  const engines = Object.entries(all?.secret ?? {}).filter(([, m]) => m.type !== 'system' && m.type !== 'identity')
  return [
    ...engines.map(([mount, m]): Result => ({ text: mount, kind: `${m.type} engine`, link: { to: '/secrets/$mount/list/$', params: { mount, _splat: '' } } })),
    ...Object.keys(all?.auth ?? {}).map(
      (path): Result => ({ text: `auth/${path}`, kind: 'auth method', link: { to: '/auth/$mount', params: { mount: path.slice(0, -1) } } }),
    ),
  ]
}

function itemResult(item: Item): Result {
  const path = `${item.mount}${item.collection && `${item.collection}/`}${item.name}`
  return { text: item.type === 'system' ? item.name : path, kind: item.kind, link: itemLink(item) }
}

/** Matches pages and mounts in the browser, and everything else on the server. Without a query, it returns the pages. */
export function useResults(query: string) {
  const entries = useNavEntries()
  const { data: mounted } = useQuery({ ...mounts, enabled: query !== '' })
  const [sent, setSent] = useState('')
  useEffect(() => {
    const timer = setTimeout(() => setSent(query), debounce)
    return () => clearTimeout(timer)
  }, [query])
  const { data, error } = useQuery({
    queryKey: ['search', query],
    queryFn: ({ signal }) => write('sys/internal/ui/search', { query }, { signal }),
    enabled: query !== '' && query === sent,
    gcTime: 0,
    refetchOnWindowFocus: false,
  })
  const words = query.toLowerCase().split(/\s+/)
  const candidates = query ? [...entries.map(page), account, ...mountResults(mounted), ...entries.flatMap(tabs)] : entries.map(page)
  const local = candidates.filter((r) => words.every((w) => r.text.toLowerCase().includes(w) || r.kind.split(' ').includes(w)))
  return {
    results: [...local, ...(data?.data.results ?? []).map(itemResult)],
    total: local.length + (data?.data.total ?? 0),
    warning: data?.warnings?.[0],
    searching: query !== '' && !data && !error,
    error,
  }
}
