import { Exact, stringify } from '../../api/json'

/** What a secret holds. */
export type Data = Record<string, unknown>

/** A value as text: strings as they are, everything else as JSON. */
export const asText = (value: unknown) => (typeof value === 'string' ? value : value === undefined ? '' : stringify(value, 2))

function sorted(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sorted)
  if (value === null || typeof value !== 'object' || value instanceof Exact) return value
  const entries = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))
  return Object.fromEntries(entries.map(([k, v]) => [k, sorted(v)]))
}

/** Whether two values are the same, whatever the order of their keys. */
export const same = (a: unknown, b: unknown) => stringify(sorted(a)) === stringify(sorted(b))

/** The value of a key, or undefined. __proto__ is a key like any other. */
export const get = (data: Data, key: string) => (Object.hasOwn(data, key) ? data[key] : undefined)

/** Whether two secrets have the same value for a key, or both lack it. */
export const sameAt = (a: Data, b: Data, key: string) => same(get(a, key), get(b, key))

const collator = new Intl.Collator('en', { numeric: true })

/** The keys in the order of the rows. The stored order is not stable, because the server sorts a secret that it patches. */
export const sortedKeys = (data: Data) => Object.keys(data).sort().sort(collator.compare) // the first sort decides ties, such as a1 and a01
