import { useQuery } from '@tanstack/react-query'
import type { LinkProps } from '@tanstack/react-router'
import { useEffect, useState } from 'react'
import { write } from '../../api/client'
import { foldForSearch } from '../../api/names'
import { type Mounts, mounts } from '../../api/queries'
import { type Item, itemLink } from '../../pages/usable/usable'
import { useNavEntries } from '../nav'
import { matchesWithTypo, type Result, startsWord } from './match'
import { useNewSecret } from './newSecret'
import { usePeople } from './people'
import { useTasks } from './tasks'

/** Milliseconds between the last key and the request. Each request is audited, so this is longer than the gaps in typing. */
const debounce = 250
const maxPeople = 20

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

/** Two rules can name one folder, and a person can match both as an entity and as a user. */
const unique = (results: Result[]) => [...new Map(results.map((result) => [`${result.kind} ${result.text}`, result])).values()]

function useServerSearch(query: string, immediately: boolean) {
  const [sent, setSent] = useState('')
  useEffect(() => {
    const timer = setTimeout(() => setSent(query), debounce)
    return () => clearTimeout(timer)
  }, [query])
  return useQuery({
    queryKey: ['search', query],
    queryFn: ({ signal }) => write('sys/internal/ui/search', { query, keys: true }, { signal }),
    enabled: query !== '' && (immediately || query === sent),
    gcTime: 0,
    refetchOnWindowFocus: false,
  })
}

/** Matches pages, mounts and people in the browser, and everything else on the server. Without a query, it returns the pages. */
export function useResults(query: string, immediately: boolean) {
  const words = foldForSearch(query).split(/\s+(?:(?:an?|the)\s+)?/) // "revoke a token" needs no "a"
  const entries = useNavEntries()
  const tasks = useTasks(entries, query !== '')
  const mounted = useQuery({ ...mounts, enabled: query !== '' })
  const people = usePeople(mounted.data, query !== '')
  const newSecret = useNewSecret(mounted.data, words)
  const { data: response, error } = useServerSearch(query, immediately)
  const found = response?.data
  const loading = query !== '' && [tasks, mounted, people, newSecret].some((part) => part.isLoading)
  const searching = loading || (query !== '' && !found && !error)

  const candidates = query ? [...entries.map(page), ...mountResults(mounted.data), ...tasks.allowed.map(page)] : entries.map(page)
  const matching = (matcher: Matcher) => candidates.filter((result) => words.every((word) => matcher(result, word)))
  const serverResult = (item: Item) => people.ownerOf(item) ?? itemResult(item)
  const persons = query ? people.matching(words) : []
  const named = loading ? [] : [...newSecret.results, ...matching(byName), ...people.withName(query)]

  // Weaker matches wait for the server and follow its results. So Enter never opens one too early, and no row moves under the selection.
  const later = [
    ...(found?.results ?? []).map(serverResult),
    ...persons.slice(0, maxPeople),
    ...matching(byKeyword),
    ...(found?.keys?.results ?? []).map((match) => ({ ...itemResult(match), keys: match.keys })),
    ...newSecret.fallback,
  ]
  const exact = unique(searching ? named : [...named, ...later])
  const omitted = Math.max(persons.length - maxPeople, 0) + beyondLimit(found) + beyondLimit(found?.keys)
  const guessed = !searching && exact.length === 0
  return {
    results: guessed ? unique([...matching(withTypo), ...(found?.similar ?? []).map(serverResult)]) : exact,
    total: exact.length + omitted,
    guessed,
    gaps: [
      ...(response?.warnings ?? []),
      ...(guessed && found?.keys?.denied ? ['Keys were not searched in secrets that your token cannot read.'] : []),
      ...(people.failed ? ['People could not be listed.'] : []),
    ],
    searching,
    error,
  }
}

const beyondLimit = (part?: { total: number; results: unknown[] } | null) => (part ? part.total - part.results.length : 0)
