import { same, sortedKeys } from '../data'
import { isProduction } from './columns'
import { passwordsIn } from './passwords'
import type { Reading, SecretSet } from './read'

export interface Cell {
  column: string
  reading: Reading
  /** The state of the key, which can be missing or empty in a secret that was found. */
  state: Reading['state'] | 'empty'
  isPassword: boolean
  /** The other columns that have this value. */
  equalTo: string[]
  /** The columns that have this password, although only one of the two is production. */
  sharedWith: string[]
}

export interface Row {
  id: string
  secret: string
  /** Undefined for a secret with no readable key in any column. */
  key?: string
  cells: Cell[]
  hasGap: boolean
  sharesPassword: boolean
  hasUnknown: boolean
}

/** Whether one of two columns is production and the other is not. Two regions of production may share a password. */
export const crossesProduction = (a: string, b: string) => isProduction(a) !== isProduction(b)

const isEmpty = (value: unknown) => value === null || (typeof value === 'string' && value.trim() === '')

/** Whether the key has no value, in a secret that can be given one. */
export const isFillable = (cell: Cell) => cell.state === 'missing' || cell.state === 'empty'

function cellsOf({ name, readings }: SecretSet, columns: string[], key: string | undefined): Cell[] {
  const entries = readings.map((reading, index) => {
    const column = columns[index] ?? ''
    if (reading.state !== 'found' || key === undefined) return { column, reading, state: reading.state }
    if (!Object.hasOwn(reading.data, key)) return { column, reading, state: 'missing' as const }

    const value = reading.data[key]
    if (isEmpty(value)) return { column, reading, state: 'empty' as const }

    return { column, reading, state: reading.state, value, passwords: passwordsIn(name, key, value) }
  })

  return entries.map(({ column, reading, state, value, passwords = [] }) => {
    const isPassword = passwords.length > 0
    const others = value === undefined ? [] : entries.filter((other) => other.column !== column && other.value !== undefined)
    const equal = others.filter((other) => same(other.value, value))
    const sharing = others.filter((other) => crossesProduction(column, other.column) && passwords.some((password) => other.passwords?.includes(password)))
    return { column, reading, state, isPassword, equalTo: equal.map((other) => other.column), sharedWith: sharing.map((other) => other.column) }
  })
}

function rowOf(secret: SecretSet, columns: string[], key?: string): Row {
  const cells = cellsOf(secret, columns, key)
  // A secret that no column can read any more was retired, and leaves no gap.
  const isInUse = secret.readings.some((reading) => reading.state === 'found')
  const hasDeleted = cells.some((cell) => cell.state === 'deleted' || cell.state === 'destroyed')
  // Neither does a setting that is empty everywhere, unless it should be a password.
  const isUnused = cells.every((cell) => cell.state === 'empty') && passwordsIn(secret.name, key ?? '', 'a value').length === 0
  return {
    id: JSON.stringify([secret.name, key]),
    secret: secret.name,
    key,
    cells,
    hasGap: isInUse && !isUnused && (hasDeleted || cells.some(isFillable)),
    sharesPassword: cells.some((cell) => cell.sharedWith.length > 0),
    hasUnknown: cells.some((cell) => cell.state !== 'found' && !isFillable(cell)),
  }
}

/** One row for each key that the secret has in any column. */
export function rowsOf(secret: SecretSet, columns: string[]): Row[] {
  const keys = sortedKeys(Object.fromEntries(secret.readings.flatMap((reading) => Object.entries(reading.data))))
  if (keys.length === 0) return [rowOf(secret, columns)]
  return keys.map((key) => rowOf(secret, columns, key))
}

/** The cells whose value can fill a gap. The nearest on its left is first, as staging is for prod. */
export function sourcesFor({ key, cells }: Row, target: Cell): Cell[] {
  if (key === undefined || !isFillable(target)) return []

  const index = cells.indexOf(target)
  const others = [...cells.slice(0, index).reverse(), ...cells.slice(index + 1)]
  return others.filter((cell) => cell.state === 'found')
}

/** Whether to suggest a copy for a gap. Never to or from production, because a password can go unrecognized. */
export function suggestsCopy(row: Row, target: Cell, source: Cell | undefined) {
  if (!source || row.cells.some((cell) => cell.isPassword)) return false
  return !isProduction(source.column) && !isProduction(target.column)
}
