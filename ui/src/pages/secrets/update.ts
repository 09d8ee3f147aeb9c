import { request } from '../../api/client'
import { ApiError, explain, isMissing } from '../../api/errors'
import { allows, type Capability } from '../../api/queries'
import { recheckAfterSignIn } from '../../api/recheck'
import { session } from '../../api/session'
import { at, type Data, type Kv, readCurrent, type Secret, same } from './kv'
import { patch } from './merge'

/** A change to a secret. `from` is what the user saw, or null if there was no secret. */
export interface Update {
  kv: Kv
  path: string
  from: Data | null
  to: Data
  granted: Capability[] | undefined
}

/** A change to one key. */
export function withKey(base: Omit<Update, 'to'>, key: string, value: unknown): Update {
  return { ...base, to: { ...base.from, [key]: value } }
}

/** The removal of one key. */
export function withoutKey(base: Omit<Update, 'to'>, key: string): Update {
  const { [key]: _removed, ...to } = base.from ?? {}
  return { ...base, to }
}

/** The secret is no longer what the user saw, so nothing was written. */
export class SecretChanged extends Error {
  constructor(readonly current: Secret) {
    super(`This secret was ${current.data ? 'changed' : 'deleted'} while you were editing. Your value was not saved.`)
  }
}

/** Returns undefined if the capabilities do not allow the update. */
export function planWrite({ kv, from, to, granted }: Update): { method: 'PATCH' | 'POST'; data: Data } | undefined {
  // Prefer a patch: unlike check-and-set alone, it fails if the version was just deleted.
  if (kv.v2 && from && allows(granted, 'patch')) {
    const data = patch(from, to)
    if (data) return { method: 'PATCH', data }
  }

  return allows(granted, from ? 'update' : 'create') ? { method: 'POST', data: to } : undefined
}

/** Writes the update, or throws SecretChanged. It is safe to repeat. `signal` cancels the check, but not a write in flight. */
export const applyUpdate = (update: Update, signal?: AbortSignal) => recheckAfterSignIn((token) => checkAndWrite(update, token, signal))

async function checkAndWrite(update: Update, token: string, signal?: AbortSignal): Promise<void> {
  const { kv, path, from, to } = update
  const write = planWrite(update)
  if (!write) throw new Error('Saving this value needs the update capability.')

  // KV 1 has no check-and-set. In KV 2, it misses a deleted version, and a recreated secret with the same version number.
  const current = await readCurrent(kv, path, signal)
  if (same(current.data, to)) return
  const isDeleted = !current.data && current.version > 0
  if (isDeleted || !same(current.data, from)) throw new SecretChanged(current)

  const namespaceSignal = session.signal()
  const body = kv.v2 ? { data: write.data, options: { cas: current.version } } : write.data
  try {
    await request(write.method, at.data(kv, path), { body, token })
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    if (error.status === 0 || error.status >= 500) throw new Error(`The change may or may not have been saved. It is safe to try again. ${explain(error).what}`)
    if (!error.conflict && !isMissing(error)) throw error

    // A browser or proxy can resend a write, which then conflicts with itself.
    const latest = await readCurrent(kv, path, namespaceSignal)
    if (!same(latest.data, to)) throw new SecretChanged(latest)
  }
}
