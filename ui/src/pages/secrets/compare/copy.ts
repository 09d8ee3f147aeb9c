import { request } from '../../../api/client'
import { ApiError, explain, isMissing } from '../../../api/errors'
import type { Confirmed } from '../../../api/permits'
import { allows, type Capability } from '../../../api/queries'
import { at, type Kv, same } from '../kv'
import { patch } from '../merge'
import { type Reading, readOne } from './read'

/** The request that copies one key, and the readings that it depends on. */
export interface Copy {
  key: string
  source: Reading
  target: Reading
  method: 'POST' | 'PATCH'
  body: unknown
}

/** Returns undefined if the capabilities on the target do not allow the copy. */
export function planCopy(kv: Kv, key: string, source: Reading, target: Reading, granted: Capability[] | undefined): Copy | undefined {
  const exists = target.state === 'found'
  const data = { ...target.data, [key]: source.data[key] }
  const options = { cas: target.version }

  // Prefer a patch: unlike check-and-set alone, it fails if the version was just deleted.
  if (kv.v2 && exists && allows(granted, 'patch')) {
    const changed = patch(target.data, data)
    if (changed) return { key, source, target, method: 'PATCH', body: { data: changed, options } }
  }

  if (!allows(granted, exists ? 'update' : 'create')) return undefined
  return { key, source, target, method: 'POST', body: kv.v2 ? { data, options } : data }
}

const changedError = (path: string) => new Error(`${path} changed after you compared it, so nothing was copied. Check the updated table.`)

async function reread(kv: Kv, path: string, signal: AbortSignal) {
  const reading = await readOne(kv, path, signal)
  if (reading.error) throw new Error(`Could not read ${path}, so nothing was copied. ${explain(reading.error).what}`)
  return reading
}

/** Throws if the source value or the target changed. Returns false if the target already has the value, as after a lost response. */
export async function checkCopy(kv: Kv, { key, source, target }: Copy, signal: AbortSignal): Promise<boolean> {
  const hasValue = ({ data }: Reading) => Object.hasOwn(data, key) && same(data[key], source.data[key])

  const currentSource = await reread(kv, source.path, signal)
  if (!hasValue(currentSource)) throw changedError(source.path)

  const current = await reread(kv, target.path, signal)
  if (hasValue(current)) return false

  // KV 1 has no check-and-set. In KV 2, it does not detect a deleted version or a recreated secret.
  const isUnchanged = current.state === target.state && same(current.data, target.data)
  if (!isUnchanged) throw changedError(target.path)
  return true
}

export async function writeCopy(kv: Kv, { target, method, body }: Copy, signal: AbortSignal, _: Confirmed) {
  try {
    await request(method, at.data(kv, target.path), { body, signal })
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    if (error.conflict || isMissing(error)) throw changedError(target.path)
    if (error.status === 0 || error.status >= 500) throw new Error(`The value may or may not have been copied. It is safe to try again. ${explain(error).what}`)
    throw error
  }
}
