import { explain } from '../../../api/errors'
import type { Confirmed } from '../../../api/permits'
import type { Capability } from '../../../api/queries'
import { get, sameAt } from '../data'
import type { Kv } from '../kv'
import { applyUpdate, planWrite, SecretChanged, type Update, withKey } from '../update'
import { type Reading, readOne } from './read'

/** A copy of one key, and the readings that it depends on. */
export interface Copy {
  key: string
  source: Reading
  target: Reading
  base: Omit<Update, 'to'>
}

/** Returns undefined if the capabilities on the target do not allow the copy. */
export function planCopy(kv: Kv, key: string, source: Reading, target: Reading, granted: Capability[] | undefined): Copy | undefined {
  const from = target.state === 'found' ? target.data : null
  const base = { kv, path: target.path, from, granted }

  // This runs for every cell, so leave out the other keys. They do not affect which capability is needed.
  const onlyKey = from && { [key]: get(from, key) }
  const isAllowed = planWrite(withKey({ ...base, from: onlyKey }, key, source.data[key])) !== undefined
  return isAllowed ? { key, source, target, base } : undefined
}

const changedError = (path: string) => new Error(`${path} changed after you compared it, so nothing was copied. Check the updated table.`)

/** Throws if the source value or the target changed, unless the target already has the value. */
export async function copyValue({ key, source, target, base }: Copy, signal: AbortSignal, _: Confirmed) {
  const current = await readOne(base.kv, source.path, signal)
  signal.throwIfAborted()
  if (current.error) throw new Error(`Could not read ${source.path}, so nothing was copied. ${explain(current.error).what}`)
  if (!sameAt(current.data, source.data, key)) throw changedError(source.path)

  try {
    await applyUpdate(withKey(base, key, source.data[key]), signal)
  } catch (error) {
    if (!(error instanceof SecretChanged)) throw error
    if (!sameAt(error.current.data ?? {}, source.data, key)) throw changedError(target.path)
  }
}
