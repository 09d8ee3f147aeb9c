import { list, readFields, write } from './client'
import { ApiError, isForbidden, isMissing } from './errors'
import { foldCase } from './names'
import type { Checked } from './permits'

// The API creates and overwrites a record with the same request. This module finds out which of the two a write would do.

export type Fields = Record<string, unknown>

const checked = {} as Checked

/** A record that a form is about to create at the API path `under + name`. */
export interface PathRecord {
  /** What it is called: "role". */
  kind: string
  /** Such as "pki/roles/". */
  under: string
  name: string
  /** Its name may contain slashes. */
  nested?: boolean
}
/** A new record whose name is not part of the path has its own check. */
export type NewRecord = PathRecord | { kind: string; name: string; exists: () => Promise<boolean> }

export class NameTaken extends Error {
  constructor(kind: string, name: string) {
    super(`This name is taken: the ${kind} “${name}” already exists, and was not changed. Choose another name.`)
  }
}

/** Whether a successful read means that there is no record. Like Vault, the GitHub method returns no fields for a team or user without a mapping. */
export const isAbsent = (path: string, data: Fields) => /^auth\/.+\/map\/(teams|users)\/[^/]+$/.test(path) && Object.keys(data).length === 0

/** The record at `path`, or undefined. Some routes, such as SSH's config/ca, report a missing record with status 400. */
export async function find(path: string): Promise<Fields | undefined> {
  try {
    const { data } = await readFields(path, { exact: true })
    return isAbsent(path, data) ? undefined : data
  } catch (e) {
    if (isMissing(e) || (e instanceof ApiError && e.status === 400)) return undefined
    throw e
  }
}

/** A permit to write at `path` if nothing is there. */
export const ifFree = async (path: string) => ((await find(path)) ? undefined : checked)

/**
 * Reads a record again just before its form is saved. A record that was deleted meanwhile is an error, unless it is `optional`: the
 * write would create it with only the edited fields, and so without its restrictions.
 */
export async function reread(path: string, { optional = false } = {}): Promise<{ current: Fields; checked: Checked }> {
  const current = await find(path)
  if (!current && !optional) throw new Error(`${path} was deleted after you opened it, so nothing was saved. Create it again if you need it.`)
  return { current: current ?? {}, checked }
}

/** Creates a record with `send`, or throws NameTaken. If the token cannot find out whether the name is free, `askUser` decides. */
export async function create<T>(record: NewRecord, send: (checked: Checked) => Promise<T>, askUser: () => Promise<unknown>): Promise<T> {
  const { kind, name } = record
  const taken = await ('exists' in record ? unlessForbidden(record.exists()) : isTaken(record))
  if (taken) throw new NameTaken(kind, name)
  if (taken === false) return send(checked)
  if ('exists' in record || (await mayUpdate(record.under + name))) {
    await askUser()
    return send(checked)
  }
  // Without "update", the server itself refuses to overwrite.
  return send(checked).catch((e) => {
    if (!isForbidden(e)) throw e
    throw new Error(`This name is taken, or you are not allowed to create this ${kind}. Nothing was changed. Choose another name, or ask an administrator.`)
  })
}

/** Refuses a name that would lead to another route, such as "alice/password" or "../config". */
export function checkName(name: string, nested = false) {
  if (name.split('/').some((part) => ['', '.', '..'].includes(part)) || (!nested && name.includes('/')))
    throw new Error(nested ? 'No segment of the name may be empty, “.” or “..”.' : 'A name cannot contain “/”, and cannot be “.” or “..”.')
}

/** Whether the record exists; undefined if the token may neither read nor list it. */
async function isTaken({ under, name, nested }: PathRecord): Promise<boolean | undefined> {
  checkName(name, nested)
  // Only a read tells whether the server ignores case in these names. With a list, assume that it does.
  const found = await unlessForbidden(find(under + name).then(Boolean))
  if (found !== undefined || name.includes('/')) return found
  return (await unlessForbidden(list(under)))?.some((other) => foldWidely(other.replace(/\/$/, '')) === foldWidely(name))
}

// Some routes also treat "ſ" as "s".
const foldWidely = (name: string) => foldCase(name).toUpperCase()

async function mayUpdate(path: string): Promise<boolean> {
  const response = await unlessForbidden(write('sys/capabilities-self', { paths: [path] }))
  const granted = (response?.data as Record<string, string[] | undefined> | undefined)?.[path]
  return !granted || granted.includes('update') || granted.includes('root')
}

export const unlessForbidden = <T>(request: Promise<T>) =>
  request.catch((e) => {
    if (isForbidden(e)) return undefined
    throw e
  })
