import { infiniteQueryOptions, queryOptions, useQuery } from '@tanstack/react-query'
import { useParams } from '@tanstack/react-router'
import { type Envelope, list, readIn, remove, request, type WrapInfo, writeIn } from '../../api/client'
import { now } from '../../api/clock'
import { ApiError, isMissing } from '../../api/errors'
import type { Keys, KvAttributedVersion, KvSecret } from '../../api/generated'
import { foldForSearch } from '../../api/names'
import type { Confirmed } from '../../api/permits'
import { mounts } from '../../api/queries'
import type { Data } from './data'
import { patch } from './merge'

// The key-value engine as the pages see it, both versions of it: version 1 has values only, version 2 versions and metadata.

export { asText, type Data, same } from './data'
/** own: it is the cubbyhole, in which each token has secrets of its own, kept as version 1 does. */
export interface Kv {
  mount: string
  v2: boolean
  own?: boolean
}
export type { KvAttributedVersion as VersionInfo, KvMetadata as Metadata } from '../../api/generated'
/** version is 0 where there is nothing yet, and in engines of version 1; data is null when it was deleted or destroyed. */
export interface Secret {
  data: Data | null
  version: number
  deleted?: boolean
  deletionTime?: string
  destroyed?: boolean
  created?: string
}

/** Deleted, and could be undeleted. The time may lie ahead. */
export const isDeleted = (v: KvAttributedVersion | undefined) => !!v && !v.destroyed && v.deletion_time !== '' && Date.parse(v.deletion_time) <= now()

export const at = {
  data: (kv: Kv, path: string) => kv.mount + (kv.v2 ? 'data/' : '') + path,
  metadata: (kv: Kv, path: string) => kv.mount + (kv.v2 ? 'metadata/' : '') + path,
  action: (kv: Kv, action: 'delete' | 'undelete' | 'destroy', path: string) => `${kv.mount}${action}/${path}`,
}

/** A path as a folder: it ends in a slash, but the top of a mount is ''. */
export const asFolder = (path: string) => (path === '' ? '' : path.replace(/\/*$/, '/'))

/** The engine and the path that the page's address names. kv is undefined until the mounts are known, null when it is none. */
export function useAddress(): { kv: Kv | null | undefined; mount: string; path: string; error: unknown } {
  const { mount: name = '', _splat: path = '' } = useParams({ strict: false }) as { mount?: string; _splat?: string }
  const mount = name.replace(/\/*$/, '/')
  const { data, error } = useQuery(mounts)
  const found = data?.secret[mount]
  const own = found?.type === 'cubbyhole'
  const kv = !data ? undefined : own || found?.type === 'kv' || found?.type === 'generic' ? { mount, v2: found.options?.version === '2', own } : null
  return { kv, mount, path, error: data ? null : error } // a page with something typed into it must not go for a failed refresh
}

export const names = (kv: Kv, folder: string) =>
  queryOptions({
    queryKey: ['kv', kv.mount, 'names', folder],
    queryFn: ({ signal }) => list(at.metadata(kv, folder) || kv.mount, { signal }),
  })

/** Whether a name has every one of the words, which are in lower case. */
export const holds = (name: string, words: string) => words.split(/\s+/).every((w) => foldForSearch(name).includes(w))

export const scanPage = 2000

/** The paths of all secrets below a folder, relative to it, in order: a page at a time. */
export const scan = (kv: Kv, folder: string) =>
  infiniteQueryOptions({
    queryKey: ['kv', kv.mount, 'scan', folder],
    queryFn: async ({ signal, pageParam: after }) => {
      try {
        return (
          await request<Envelope<Keys>>('GET', (at.metadata(kv, folder) || kv.mount).replace(/\/+$/, ''), {
            signal,
            query: { scan: true, limit: scanPage, after: after || undefined },
          })
        ).data.keys
      } catch (e) {
        if (isMissing(e)) return []
        throw e
      }
    },
    initialPageParam: '',
    getNextPageParam: (last) => (last.length < scanPage ? undefined : last.at(-1)),
    staleTime: 30_000,
  })

export const metadata = (kv: Kv, path: string) =>
  queryOptions({
    queryKey: ['kv', kv.mount, 'metadata', path],
    queryFn: async ({ signal }) => (await readIn('kv-v2', kv.mount, `metadata/${path}`, { signal })).data,
    enabled: kv.v2,
  })

export const secret = (kv: Kv, path: string, version?: number) =>
  queryOptions({
    queryKey: ['kv', kv.mount, 'secret', path, version ?? 'current'],
    queryFn: ({ signal }) => readSecret(kv, path, version, signal),
    gcTime: 0, // values are not kept when no page shows them
    structuralSharing: false, // it would lose a key called __proto__
    staleTime: version ? 60_000 : 0,
  })

/** Reads a secret, live or in the loaded snapshot with that ID. A deleted version is a result, not an error; a missing secret is ApiError 404. */
export async function readSecret(kv: Kv, path: string, version?: number, signal?: AbortSignal, snapshot?: string): Promise<Secret> {
  const query = { read_snapshot_id: snapshot }
  if (!kv.v2) return { data: (await readIn('kv', kv.mount, path, { signal, query, exact: true })).data, version: 0 }
  try {
    const { data } = await readIn('kv-v2', kv.mount, `data/${path}`, { signal, query: { ...query, version }, exact: true })
    return { data: data.data, version: data.metadata.version, created: data.metadata.created_time }
  } catch (e) {
    const gone = e instanceof ApiError && e.status === 404 ? (e.data as KvSecret | undefined)?.metadata : undefined
    if (!gone) throw e
    return {
      data: null,
      version: gone.version,
      deleted: gone.deletion_time !== '',
      deletionTime: gone.deletion_time,
      destroyed: gone.destroyed,
      created: gone.created_time,
    }
  }
}

/** Reads the current version. A missing secret has no data and version 0. */
export async function readCurrent(kv: Kv, path: string, signal?: AbortSignal): Promise<Secret> {
  try {
    return await readSecret(kv, path, undefined, signal)
  } catch (e) {
    // A 404 with a message is about the mount or the namespace, not the secret.
    const hasMessage = e instanceof ApiError && e.texts.length > 0
    if (!isMissing(e) || hasMessage) throw e
    return { data: null, version: 0 }
  }
}

/** Writes a secret. In version 2, it fails with ApiError.conflict unless the current version is `cas`. Undefined replaces any version. */
export async function writeSecret(kv: Kv, path: string, data: Data, cas: number | undefined) {
  await (kv.v2 ? writeIn('kv-v2', kv.mount, `data/${path}`, { data, options: { cas } }) : request('POST', kv.mount + path, { body: data })) // version 1 takes anything
}

/** Writes what changed since version `cas` of a secret, which was `from`; as a whole where no patch can say it. */
export async function changeSecret(kv: Kv, path: string, from: Data, data: Data, cas: number) {
  const changed = patch(from, data)
  if (!changed) return writeSecret(kv, path, data, cas)
  try {
    await request('PATCH', at.data(kv, path), { body: { data: changed, options: { cas } } })
  } catch (e) {
    if (!isMissing(e)) throw e
    await writeSecret(kv, path, data, cas) // the version is deleted: there is nothing to change
  }
}

/** Returns a single-use token for the secret or one key, without custom metadata. A wrapped read keeps the share in the secret's audit trail. */
export async function wrapSecret(kv: Kv, path: string, version: number, wrapSeconds: number, key?: string): Promise<WrapInfo> {
  const query = kv.v2 ? { version: version || undefined, exclude_custom_metadata: 'true' } : {}
  const answer = await request<Envelope<unknown>>('GET', at.data(kv, path), { wrapSeconds, query: { ...query, only_key: key } })
  if (!answer.wrap_info) throw new Error('The server did not wrap the response.')

  // A token that may contain the whole secret is never shown.
  if (key !== undefined && !answer.wrap_info.single_key) {
    throw new Error('This server cannot share a single key, so nothing was shared.')
  }
  return answer.wrap_info
}

export const undelete = (kv: Kv, path: string, version: number) => writeIn('kv-v2', kv.mount, `undelete/${path}`, { versions: [String(version)] })
export const removeVersion = (kv: Kv, action: 'delete' | 'destroy', path: string, version: number, confirmed: Confirmed) =>
  writeIn('kv-v2', kv.mount, `${action}/${path}`, { versions: [String(version)] }, confirmed)
export const removeAll = (kv: Kv, path: string, confirmed: Confirmed, token?: string) => remove(at.metadata(kv, path), confirmed, { token })
export const removeLatest = (kv: Kv, path: string, confirmed: Confirmed, token?: string) => remove(at.data(kv, path), confirmed, { token })

/** Whether a secret cannot have this path. */
export const isBadPath = (path: string) => path.split('/').some((segment) => ['', '.', '..'].includes(segment))
export const badPathHint = 'A path cannot start or end with a slash, and no segment can be empty, “.” or “..”.'
