import { type Envelope, request } from '../../api/client'
import { ApiError, explain, isMissing } from '../../api/errors'
import { stringify } from '../../api/json'
import type { Confirmed } from '../../api/permits'
import { at, readSecret, type Secret } from '../secrets/kv'
import { listIn, type Source } from './sources'

/** A record in a loaded snapshot. */
export interface Target {
  id: string
  source: Source
  path: string
}

// The OpenAPI document does not describe these two: any route that can be recovered takes and returns them.
export interface Conditions {
  version?: number
  keep_existing?: boolean
  options?: { cas: number }
}
export interface Result {
  outcome: 'created' | 'updated' | 'unchanged' | 'skipped'
  version?: number
}

const send = ({ id, source, path }: Target, body: Conditions & { dry_run?: true }) =>
  request<Envelope<Result>>('POST', at.data(source, path), { body, query: { recover_snapshot_id: id } })

export const recover = (target: Target, conditions: Conditions, _: Confirmed) => send(target, conditions)

async function readLive({ source, path }: Target): Promise<Secret | undefined> {
  try {
    return await readSecret(source, path)
  } catch (e) {
    if (isMissing(e)) return undefined
    throw e
  }
}

/** What recovering a record would do, and the conditions under which the server does no more than that. */
export async function preview(target: Target, wanted?: number, newest?: number) {
  const live = await readLive(target)
  const version = !live && wanted === newest ? undefined : wanted // without a version, a missing secret gets its history back
  const conditions: Conditions = { version, ...(target.source.v2 && live ? { options: { cas: live.version } } : { keep_existing: !live }) }
  const { data: result, warnings } = await send(target, { ...conditions, dry_run: true })
  return { live, conditions, result, warnings }
}

/** Throws if a record has changed since `seen` was read for the confirmation. Check-and-set misses a recreated secret. */
export async function assertUnchanged(target: Target, seen?: Secret) {
  if (!seen) return
  const live = await readLive(target)
  if (stringify(live?.data ?? null) !== stringify(seen.data ?? null)) {
    throw new Error(`Someone changed the live ${target.source.kind} before you confirmed, so nothing was recovered. Try again.`)
  }
}

export interface Progress {
  signal: AbortSignal
  report: (text: string) => void
}

export interface Tally {
  recovered: string[]
  /** Secrets that have a live value. */
  kept: number
  /** Secrets that were deleted or destroyed in the snapshot too. */
  empty: number
  /** Errors and warnings, each with its path. */
  failures: string[]
  warnings: string[]
  /** The error that ended a recovery. The secret at `path` may have been written. */
  interrupted?: { path?: string; error: unknown }
  /** Secrets that were not attempted. */
  remaining: string[]
}

/** The paths of all secrets below a folder of the snapshot. */
export async function listBelow(folder: Target, progress: Progress, found: string[] = []): Promise<string[]> {
  for (const name of await listIn(folder.id, folder.source, folder.path, progress.signal)) {
    if (name.endsWith('/')) await listBelow({ ...folder, path: folder.path + name }, progress, found)
    else found.push(folder.path + name)
  }
  progress.report(`Found ${found.length} in the snapshot`)
  return found
}

/** Recovers those of `paths` that have no live value. Without a permit it is a dry run. A stopped or failed recovery returns what it has written. */
export async function recoverMissing(folder: Target, paths: string[], { signal, report }: Progress, confirmed?: Confirmed): Promise<Tally> {
  const tally: Tally = { recovered: [], kept: 0, empty: 0, failures: [], warnings: [], remaining: [] }
  for (const [i, path] of paths.entries()) {
    if (signal.aborted) return { ...tally, remaining: paths.slice(i) }
    report(`${confirmed ? 'Recovering' : 'Checking'} ${i + 1} of ${paths.length}`)
    try {
      const { data, warnings } = await sendIfMissing({ ...folder, path }, confirmed ? undefined : true)
      if (data.outcome === 'created' || data.outcome === 'updated') tally.recovered.push(path)
      else tally.kept++
      tally.warnings.push(...(warnings ?? []).map((text) => `${path}: ${text}`))
    } catch (e) {
      const unloaded = e instanceof ApiError && e.message.includes('no snapshot with this ID')
      if (!(e instanceof ApiError) || (e.status !== 400 && e.status !== 403) || unloaded) {
        if (!confirmed) throw e
        if (unloaded) return { ...tally, interrupted: { error: new Error('The snapshot was unloaded. Load it again.') }, remaining: paths.slice(i) }
        return { ...tally, interrupted: { path, error: e }, remaining: paths.slice(i + 1) }
      }
      if (e.message.includes('nothing to recover')) tally.empty++
      else tally.failures.push(`${path}: ${explain(e).what}`)
    }
  }
  return tally
}

/** A secret with cas_required needs its live version, even if that version is deleted. */
async function sendIfMissing(target: Target, dry_run?: true) {
  try {
    return await send(target, { keep_existing: true, dry_run })
  } catch (e) {
    if (!(e instanceof ApiError && e.message.includes('check-and-set'))) throw e
    return send(target, { keep_existing: true, dry_run, options: { cas: (await readLive(target))?.version ?? 0 } })
  }
}
