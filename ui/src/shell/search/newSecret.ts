import { useQuery } from '@tanstack/react-query'
import { useMatch, useParams } from '@tanstack/react-router'
import { foldForSearch } from '../../api/names'
import { allows, capabilities, type Mounts } from '../../api/queries'
import { usable } from '../../api/usable'
import { asFolder } from '../../pages/secrets/kv'
import type { Result } from './match'

const isVerb = (word: string) => ['new', 'create', 'add'].includes(word)
const isNoun = (word: string) => 'secret'.startsWith(word)
const parentOf = (path: string) => path.replace(/[^/]*$/, '')

/** For a query such as "new secret", the folders in which the token may create one. The open folder comes first. */
export function useNewSecret(mounted: Mounts | undefined, words: string[]) {
  const enabled = words.some(isVerb) && words.some(isNoun)
  const open = useParams({ strict: false })
  const isFolder = !!useMatch({ from: '/shell/secrets/$mount/list/$', shouldThrow: false })
  const engines = Object.entries(mounted?.secret ?? {}).filter(([, { type }]) => type === 'kv' || type === 'generic')
  const places = engines.map(([mount, { options }]) => ({ mount, folder: '', data: options?.version === '2' ? 'data/' : '' }))
  const openEngine = places.find(({ mount }) => mount === open.mount)
  if (openEngine) places.unshift({ ...openEngine, folder: (isFolder ? asFolder : parentOf)(open._splat ?? '') })

  const newPath = ({ mount, data, folder }: (typeof places)[number]) => `${mount}${data}${folder}new-secret`
  const granted = useQuery({ ...capabilities(places.map(newPath)), enabled: enabled && places.length > 0 })
  const rules = useQuery({ ...usable, enabled })
  if (!enabled) return { results: [], fallback: [], isLoading: false }

  const inRules = (rules.data?.items ?? [])
    .filter((item) => item.kind === 'secret' && item.actions.includes('create'))
    .map(({ mount, literal }) => ({ mount, folder: parentOf(literal) }))
  const allowed = [...places.filter((place) => allows(granted.data?.[newPath(place)], 'create')), ...inRules]

  // Other words may name a folder. If none matches, they may be the new secret's name.
  const filters = words.filter((word) => !isVerb(word) && !isNoun(word))
  const matching = allowed.filter(({ mount, folder }) => filters.every((word) => foldForSearch(mount + folder).includes(word)))
  return { results: matching.map(createIn), fallback: matching.length > 0 ? [] : allowed.map(createIn), isLoading: granted.isLoading || rules.isLoading }
}

const createIn = ({ mount, folder }: { mount: string; folder: string }): Result => ({
  text: `Create a secret in ${mount}${folder}`,
  kind: 'page',
  link: { to: '/secrets/$mount/create/$', params: { mount, _splat: folder } },
})
