import { explain } from '../../../api/errors'
import type { Confirmed } from '../../../api/permits'
import type { Capability } from '../../../api/queries'
import { get, same, sameAt } from '../data'
import type { Kv } from '../kv'
import { applyUpdate, planWrite, SecretChanged, withKey } from '../update'
import { type Reading, readOne } from './read'

/** The key of one cell, as it was compared. */
export interface Target {
  kv: Kv
  key: string
  reading: Reading
  granted: Capability[] | undefined
}

const baseOf = ({ kv, reading, granted }: Target) => ({ kv, path: reading.path, from: reading.state === 'found' ? reading.data : null, granted })

/** Whether the capabilities allow writing this value. */
export function mayWrite(target: Target, value: unknown) {
  const { key } = target
  const base = baseOf(target)

  // This runs for many cells, so leave out the other keys. They do not affect which capability is needed.
  const onlyKey = base.from && { [key]: get(base.from, key) }
  return planWrite(withKey({ ...base, from: onlyKey }, key, value)) !== undefined
}

const changedError = (path: string) => new Error(`${path} changed after you compared it, so nothing was saved. Check the updated table.`)

/** Throws if the target changed, unless it already has the value. */
export async function writeValue(target: Target, value: unknown, signal: AbortSignal, _: Confirmed) {
  try {
    await applyUpdate(withKey(baseOf(target), target.key, value), signal)
  } catch (error) {
    if (!(error instanceof SecretChanged)) throw error
    if (!same(get(error.current.data ?? {}, target.key), value)) throw changedError(target.reading.path)
  }
}

/** Also throws if the source's value changed. */
export async function copyValue(target: Target, source: Reading, signal: AbortSignal, confirmed: Confirmed) {
  const current = await readOne(target.kv, source.path, signal)
  signal.throwIfAborted()
  if (current.error) throw new Error(`Could not read ${source.path}, so nothing was copied. ${explain(current.error).what}`)
  if (!sameAt(current.data, source.data, target.key)) throw changedError(source.path)

  await writeValue(target, source.data[target.key], signal, confirmed)
}

/** Follows changes to the secret's other keys, so that a typed value can be saved again. A change to the key itself needs a new decision. */
export function rebased(target: Target, latest: Reading | undefined): Target {
  const isKeyUnchanged = latest?.state === 'found' && sameAt(latest.data, target.reading.data, target.key)
  return isKeyUnchanged ? { ...target, reading: latest } : target
}
