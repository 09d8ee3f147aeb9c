import { same } from '../data'
import type { Reading, SecretSet } from './read'

export interface Cell {
  reading: Reading
  /** The state of the key, which can be missing from a secret that was found. */
  state: Reading['state']
  /** Equal values in a row have the same letter. */
  letter?: string
}

export interface Row {
  id: string
  secret: string
  /** Undefined for a secret with no readable key in any column. */
  key?: string
  cells: Cell[]
  hasGap: boolean
  differs: boolean
  hasUnknown: boolean
}

export const isSame = (row: Row) => !row.hasGap && !row.differs && !row.hasUnknown

function cellsOf(readings: Reading[], key: string | undefined): Cell[] {
  const distinct: unknown[] = []

  return readings.map((reading) => {
    if (reading.state !== 'found' || key === undefined) return { reading, state: reading.state }
    if (!Object.hasOwn(reading.data, key)) return { reading, state: 'missing' }

    const value = reading.data[key]
    const equalsValue = (other: unknown) => same(other, value)
    if (!distinct.some(equalsValue)) distinct.push(value)
    return { reading, state: 'found', letter: String.fromCharCode('A'.charCodeAt(0) + distinct.findIndex(equalsValue)) }
  })
}

function rowOf({ name, readings }: SecretSet, key?: string): Row {
  const cells = cellsOf(readings, key)
  return {
    id: JSON.stringify([name, key]),
    secret: name,
    key,
    cells,
    hasGap: cells.some((cell) => cell.state === 'missing'),
    differs: cells.some((cell) => cell.letter === 'B'),
    hasUnknown: cells.some((cell) => cell.state !== 'found' && cell.state !== 'missing'),
  }
}

/** One row for each key that the secret has in any column. */
export function rowsOf(secret: SecretSet): Row[] {
  const keys = new Set(secret.readings.flatMap((reading) => Object.keys(reading.data)))
  if (keys.size === 0) return [rowOf(secret)]
  return [...keys].sort().map((key) => rowOf(secret, key))
}

/** The cells whose value would change the target. The nearest on its left is first, as staging is for prod. */
export function sourcesFor({ cells }: Row, target: Cell): Cell[] {
  if (target.state !== 'found' && target.state !== 'missing') return []

  const index = cells.indexOf(target)
  const others = [...cells.slice(0, index).reverse(), ...cells.slice(index + 1)]
  return others.filter((cell) => cell.letter !== undefined && cell.letter !== target.letter)
}
