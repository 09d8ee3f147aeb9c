import type { Formed } from '../api/answers'
import { stringify } from '../api/json'
import type { Checked } from '../api/permits'
import { type Fields, find, reread } from '../api/records'
import { isPrivateKey, isSecret } from './fields'
import type { Guard } from './guard'
import { rebase, type Side, type Write } from './rebase'
import { words } from './text'

// Turns a form's edits into a write, and describes its outcome.

/** How a form shows a stored record S as values V. */
export interface Shape<S, V> {
  values: (stored: S) => V
  /** The request for some values. If they are the user's input, `before` has what they replace, and this may throw FieldError. */
  body: (values: Partial<V>, before?: Partial<V>) => Fields
  label?: (field: string) => string | undefined
}

/** The record that a form saves, and how. */
export interface Target<T> {
  /** Where it is read. */
  path: string
  /** It may not exist yet. */
  optional?: boolean
  /** Converts what a read returns to what the form was given. */
  toFields?: (read: Fields) => Fields
  /** Writes the changes. A route that resets omitted fields also needs `current`. */
  send: (changes: Formed, checked: Checked, current: Fields) => Promise<T>
  /** Reloads what the page shows. */
  refresh: () => Promise<unknown>
  /** The message after a save. */
  saved?: string
}

/** The changed fields, with the values that the user saw when they began to change them. */
export interface Edits {
  before: Fields
  after: Fields
  /** The saves that got no response, with the form's values. They may be stored. */
  unconfirmed: (Write & { values: Fields })[]
}

export const pick = (from: object, like: object): Fields => Object.fromEntries(Object.entries(from).filter(([field]) => Object.hasOwn(like, field)))

const labelOf = <S, V>(shape: Shape<S, V>, field: string) => shape.label?.(field) ?? words(field)

export const isWriteOnly = (field: string) => isSecret(field) || isPrivateKey(field) || field.endsWith('secret_access_key')

const isBlank = (value: unknown) => typeof value === 'string' && value.trim() === ''

/** The edited fields as requests: before and after the edits, and as they are stored. */
function toVersions<S, V>(shape: Shape<S, V>, { before, after }: Edits, stored: Fields) {
  // An empty input clears only a value that can be read. Otherwise it keeps a stored password.
  const readable = [before, stored].flatMap(Object.entries).filter(([, value]) => !isBlank(value))
  return {
    mine: shape.body(after as Partial<V>, Object.fromEntries(readable) as Partial<V>),
    base: shape.body(before as Partial<V>),
    theirs: shape.body(stored as Partial<V>),
  }
}

/** Applies the edits to the record as it is now. It reads again after asking the user, who may take long. */
export async function prepareWrite<S, V>(guard: Guard, shape: Shape<S, V>, edits: Edits, { path, optional, toFields = (read) => read }: Target<unknown>) {
  let decision: { conflicts: string; winner: Side } | undefined

  for (;;) {
    const { current, checked } = await reread(path, { optional })
    const theirs = pick(shape.values(toFields(current) as S) as object, edits.after)
    const versions = toVersions(shape, edits, theirs)
    const { changes, replaced, conflicts } = rebase(versions, decision?.winner ?? 'mine', edits.unconfirmed)

    if (conflicts.length === 0 || stringify(conflicts) === decision?.conflicts) {
      const isDiscarded = decision?.winner === 'theirs' && Object.keys(changes).length === 0
      return { write: { changes, replaced }, checked, current, theirs, isDiscarded }
    }

    const labelled = conflicts.map((conflict) => ({ ...conflict, label: labelOf(shape, conflict.field) }))
    decision = { conflicts: stringify(conflicts), winner: await guard.resolve(labelled) }
  }
}

/** A server may keep an emptied field, or give it a default. Returns a sentence about each such field. `replaced` has the values before the write. */
export async function describeEmptied<S, V>(shape: Shape<S, V>, edits: Edits, replaced: Fields, { path, toFields = (read) => read }: Target<unknown>) {
  const emptied = Object.keys(edits.after).filter((field) => isBlank(edits.after[field]))
  if (emptied.length === 0) return []

  const stored = await find(path).catch(() => undefined) // the save itself has succeeded
  const values = Object.entries((stored && shape.values(toFields(stored) as S)) ?? {})
  return values
    .filter(([field, value]) => emptied.includes(field) && !isBlank(value) && value !== '{}')
    .map(([field, value]) => `“${labelOf(shape, field)}” is ${value === replaced[field] ? 'still' : 'now'} ${value}.`)
}

/** A password cannot be read, so emptying its field does not take back a save that got no response. */
export function describeUnconfirmed<S, V>(shape: Shape<S, V>, { unconfirmed }: Edits, written: Fields) {
  const secrets = unconfirmed.flatMap((write) => Object.keys(write.changes)).filter(isWriteOnly)
  return [...new Set(secrets)].filter((field) => !written[field]).map((field) => `Your earlier save may have changed “${labelOf(shape, field)}”.`)
}
