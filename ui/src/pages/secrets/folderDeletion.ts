// Deletes a folder as `vault kv delete -recursive` does: it counts first, and then deletes only the counted secrets that have not changed.
import type { QueryClient } from '@tanstack/react-query'
import { list, readIn } from '../../api/client'
import { isForbidden, isMissing } from '../../api/errors'
import { limited } from '../../api/limit'
import type { Confirmed } from '../../api/permits'
import { allows, capabilities } from '../../api/queries'
import { recheckAfterSignIn } from '../../api/recheck'
import { at, isBadPath, isDeleted, type Kv, readCurrent, removeAll, removeLatest, same, undelete } from './kv'

export interface FolderDeletion {
  kv: Kv
  folder: string
  /** Whether to delete all versions and the metadata, or only the current versions. */
  permanent: boolean
}

/** What shows whether a secret has changed. `identity` is undefined if the secret does not exist. */
interface State {
  identity?: unknown
  isReadable: boolean
  /** The current version, in KV 2. */
  current?: { version: number; created?: string; deletionTime?: string; destroyed?: boolean }
}

export interface CountedSecret {
  path: string
  /** Which request reads the state. Undefined if the token may read neither. */
  source?: 'metadata' | 'data'
  state?: State
  /** Whether this deletion deleted it. */
  isDeleted?: boolean
  /** The version that this deletion deleted, as it was afterwards. */
  deletedVersion?: State['current']
}

export interface Count {
  secrets: CountedSecret[]
  /** The paths of the secrets that the token may not delete. */
  denied: string[]
  /** The paths of the folders that the token may not list, and of the entries that no URL can express. */
  unlisted: string[]
}

export interface Progress {
  signal: AbortSignal
  tell: (done: number, of: number) => void
}

/** Each secret has two paths, and the server checks at most 1,000 in one request. */
const secretsPerCheck = 400

/** Works on a few items at a time. After an error it starts no more, and waits for those in flight. */
async function forEach<T>(items: T[], signal: AbortSignal, work: (item: T) => Promise<void>) {
  const failure = new AbortController()
  const stop = AbortSignal.any([signal, failure.signal])
  await Promise.allSettled(items.map((item) => limited(stop, () => work(item).catch((error) => failure.abort(error)))))
  stop.throwIfAborted()
}

async function listTree({ kv, folder }: FolderDeletion, signal: AbortSignal) {
  const paths: string[] = []
  const unlisted: string[] = []
  const pending = [folder]

  async function visit(parent: string) {
    try {
      for (const name of await list(at.metadata(kv, parent), { signal })) {
        if (isBadPath(name.replace(/\/$/, ''))) unlisted.push(parent + name)
        else if (name.endsWith('/')) pending.push(parent + name)
        else paths.push(parent + name)
      }
    } catch (error) {
      if (!isForbidden(error)) throw error
      unlisted.push(parent)
    }
  }

  while (pending.length > 0) await forEach(pending.splice(0), signal, visit)
  return { paths: paths.sort(), unlisted: unlisted.sort() }
}

async function readState(kv: Kv, { path, source }: CountedSecret, signal?: AbortSignal): Promise<State | undefined> {
  if (!source) return undefined

  if (source === 'data') {
    const { data, version, created, deletionTime, destroyed } = await readCurrent(kv, path, signal)
    if (!data && version === 0) return { isReadable: false }
    return { identity: kv.v2 ? [created, version] : data, isReadable: !!data, current: kv.v2 ? { version, created, deletionTime, destroyed } : undefined }
  }

  try {
    const { data } = await readIn('kv-v2', kv.mount, `metadata/${path}`, { signal })
    const current = data.versions[data.current_version]
    const identity = [data.created_time, data.updated_time, data.current_version]
    if (!current) return { identity, isReadable: false }

    const { created_time: created, deletion_time: deletionTime, destroyed } = current
    return { identity, isReadable: !destroyed && !isDeleted(current), current: { version: data.current_version, created, deletionTime, destroyed } }
  } catch (error) {
    if (!isMissing(error)) throw error
    return { isReadable: false }
  }
}

/** Whether a secret in KV 2 has a current version to delete. It reads the metadata. */
export const hasLiveVersion = async (kv: Kv, path: string) => !!(await readState(kv, { path, source: 'metadata' }))?.isReadable

/** Whether the deletion would leave the secret as it is. */
const isDone = (state: State, permanent: boolean) => (permanent ? state.identity === undefined : !state.isReadable)

function hasChanged(before: State, now: State) {
  const wasUndeleted = now.isReadable && !before.isReadable
  return wasUndeleted || !same(before.identity, now.identity)
}

/** Finds the secrets that the deletion would change. */
export async function countFolder(deletion: FolderDeletion, client: QueryClient, { signal, tell }: Progress): Promise<Count> {
  const { kv, permanent } = deletion
  const { paths, unlisted } = await listTree(deletion, signal)

  const allowed: CountedSecret[] = []
  const denied: string[] = []
  for (let start = 0; start < paths.length; start += secretsPerCheck) {
    signal.throwIfAborted()
    const batch = paths.slice(start, start + secretsPerCheck)
    const apiPaths = batch.flatMap((path) => [at.data(kv, path), at.metadata(kv, path)])
    const granted = await client.fetchQuery({ ...capabilities(apiPaths), staleTime: 0 })

    for (const path of batch) {
      const onData = granted[at.data(kv, path)]
      const onMetadata = granted[at.metadata(kv, path)]
      if (!allows(permanent ? onMetadata : onData, 'delete')) denied.push(path)
      else if (kv.v2 && allows(onMetadata, 'read')) allowed.push({ path, source: 'metadata' })
      else if (allows(onData, 'read')) allowed.push({ path, source: 'data' })
      else allowed.push({ path })
    }
  }

  let done = 0
  await forEach(allowed, signal, async (secret) => {
    secret.state = await readState(kv, secret, signal)
    tell(++done, allowed.length)
  })

  const secrets = allowed.filter(({ state }) => !state || !isDone(state, permanent))
  return { secrets, denied, unlisted }
}

/**
 * Marks the secrets that it deletes in the count, and returns the paths of those that were kept because they changed after the count.
 * It is safe to repeat after an error.
 */
export async function deleteCounted({ kv, permanent }: FolderDeletion, { secrets }: Count, confirmed: Confirmed, { signal, tell }: Progress) {
  const remove = permanent ? removeAll : removeLatest
  const changed: string[] = []
  let deleted = 0

  async function checkAndDelete(secret: CountedSecret, token: string) {
    signal.throwIfAborted()
    const now = await readState(kv, secret, signal)
    const isGone = !!now && isDone(now, permanent)
    if (!isGone && secret.state && now && hasChanged(secret.state, now)) {
      changed.push(secret.path)
      return
    }

    if (!isGone) {
      await remove(kv, secret.path, confirmed, token)
      secret.isDeleted = true
    }

    // Without the signal, so that a deletion that was stopped can be undone too.
    if (!permanent && secret.isDeleted) secret.deletedVersion ??= (await readState(kv, secret))?.current
    tell(++deleted, secrets.length)
  }

  await forEach(secrets, signal, (secret) => recheckAfterSignIn((token) => checkAndDelete(secret, token)))
  return changed.sort()
}

/**
 * Undeletes the versions that deleteCounted deleted, and returns the paths of the secrets that were left as they are because they changed since.
 * A version that was undeleted and deleted again has another deletion time, so it stays deleted. It is safe to repeat after an error.
 */
export async function undoDeletion(kv: Kv, secrets: CountedSecret[], signal: AbortSignal) {
  const changed: string[] = []

  await forEach(secrets, signal, async (secret) => {
    const { path, deletedVersion } = secret
    if (!secret.isDeleted || !deletedVersion) return

    const now = await readState(kv, secret, signal)
    if (!same(now?.current, deletedVersion)) {
      changed.push(path)
      return
    }

    await undelete(kv, path, deletedVersion.version)
    secret.isDeleted = false
  })
  return changed.sort()
}
