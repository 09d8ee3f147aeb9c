import { parse, stringify } from '../../api/json'
import type { Data } from './data'
import { assignmentAdvice } from './newKey'
import { decodeValue, type Encoding, encodeValue } from './valueText'

export interface Row {
  id: number
  key: string
  value: string
  encoding?: Encoding
  /** The key that the row was loaded with. It stays valid even if the form would refuse it as a new key. */
  loadedKey?: string
}
/** What is being typed: as rows, or all of it as JSON. */
export interface Draft {
  mode: 'rows' | 'json'
  rows: Row[]
  json: string
}

let ids = 0
export const newRow = (key = '', value = ''): Row => ({ id: ++ids, key, value })
const toRows = (data: Data) =>
  Object.entries(data).map(([key, value]): Row => {
    const { text, encoding } = encodeValue(value)
    return { ...newRow(key, text), encoding, loadedKey: key }
  })

export function draftOf(data: Data): Draft {
  return { mode: 'rows', rows: [...toRows(data), ...(Object.keys(data).length ? [] : [newRow()])], json: stringify(data, 2) }
}

/** Adds keys that were pasted into the row `id`. They replace that row if it is empty, and other rows with the same key. */
export function withPasted(draft: Draft, id: number, data: Data): Draft {
  const pasted = toRows(data)
  const added = pasted.filter((p) => !draft.rows.some((r) => r.key === p.key))
  const rows = draft.rows.flatMap((r) => {
    const row = pasted.find((p) => p.key === r.key) ?? r
    if (r.id !== id) return [row]
    return row.key === '' && row.value === '' ? added : [row, ...added]
  })
  return { ...draft, rows }
}

/** The data that a draft stands for, or what is wrong with it. */
export function dataOf(draft: Draft): { data?: Data; problem?: string } {
  if (draft.mode === 'json') {
    try {
      const value = parse(draft.json)
      if (value === null || typeof value !== 'object' || Array.isArray(value)) return { problem: 'A secret must be a JSON object, such as { "key": "value" }.' }
      return { data: value as Data }
    } catch (e) {
      return { problem: `Invalid JSON: ${(e as Error).message}` }
    }
  }
  const used = draft.rows.filter((r) => r.key !== '' || r.value !== '' || r.loadedKey === '')
  const unnamed = used.find((r) => r.key === '' && r.loadedKey !== '')
  if (unnamed) return { problem: 'A row has a value but no key. Enter a key or remove the row.' }
  const line = draft.rows.findIndex((r) => r.key !== r.loadedKey && r.key.includes('=') && r.value === '')
  if (line >= 0) return { problem: `Key ${line + 1} contains “=” and has no value. ${assignmentAdvice}` }
  const twice = used.find((r, i) => used.findIndex((o) => o.key === r.key) !== i)
  if (twice) return { problem: `The key “${twice.key}” exists twice.` }

  const entries = used.map((r) => [r.key, decodeValue(r.value, r.encoding ?? 'plain')] as const)
  const wrong = entries.find(([, value]) => value === undefined)
  if (wrong) return { problem: `The value of “${wrong[0]}” must be JSON, such as 12, true or ["a"]. To store text instead, remove the key and add it again.` }
  return { data: Object.fromEntries(entries) }
}
