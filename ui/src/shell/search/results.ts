import { useQuery } from '@tanstack/react-query'
import type { LinkProps } from '@tanstack/react-router'
import { useEffect, useState } from 'react'
import { write } from '../../api/client'
import { foldForSearch } from '../../api/names'
import { type Mounts, mounts } from '../../api/queries'
import { type Item, itemLink } from '../../pages/usable/usable'
import { useNavEntries } from '../nav'
import { matchesWithTypo, startsWord } from './match'
import { useTasks } from './tasks'

export interface Result {
  text: string
  kind: string
  link: LinkProps
  keywords?: string
}

/** Milliseconds between the last key and the request. */
const debounce = 150

const page = ({ label, to, tab, keywords }: { label: string; to: string; tab?: string; keywords?: string }): Result => ({
  text: label,
  kind: 'page',
  link: { to: to as LinkProps['to'], search: tab ? { tab } : undefined },
  keywords,
})

type Matcher = (result: Result, word: string) => boolean

const byName: Matcher = ({ text, kind }, word) =>
  (kind === 'page' ? startsWord(foldForSearch(text), word) : foldForSearch(text).includes(word)) || kind.split(' ').includes(word)
const byKeyword: Matcher = (result, word) => byName(result, word) || startsWord(result.keywords ?? '', word)
const withTypo: Matcher = (result, word) => byKeyword(result, word) || matchesWithTypo(`${foldForSearch(result.text)} ${result.keywords ?? ''}`, word)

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
  const tasks = useTasks(entries, query !== '')
  const mounted = useQuery({ ...mounts, enabled: query !== '' })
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
  const words = foldForSearch(query).split(/\s+(?:(?:an?|the)\s+)?/) // "revoke a token" needs no "a"
  const candidates = query ? [...entries.map(page), ...mountResults(mounted.data), ...tasks.allowed.map(page)] : entries.map(page)
  const matching = (matcher: Matcher) => candidates.filter((result) => words.every((word) => matcher(result, word)))
  const loading = query !== '' && (tasks.isLoading || mounted.isLoading)
  const searching = loading || (query !== '' && !data && !error)
  const named = loading ? [] : matching(byName)
  // Weaker matches wait for the server and follow its results. So Enter never opens one too early, and no row moves under the selection.
  const related = searching ? [] : matching(byKeyword).filter((result) => !named.includes(result))
  const exact = searching ? named : [...named, ...(data?.data.results ?? []).map(itemResult), ...related]
  const guessed = !searching && exact.length === 0
  return {
    results: guessed ? [...matching(withTypo), ...(data?.data.similar ?? []).map(itemResult)] : exact,
    total: named.length + related.length + (data?.data.total ?? 0),
    guessed,
    warning: data?.warnings?.[0],
    searching,
    error,
  }
}
