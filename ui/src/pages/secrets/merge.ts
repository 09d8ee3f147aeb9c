import { Exact } from '../../api/json'
import { type Data, get, sameAt } from './data'

export interface Change {
  key: string
  kind: 'added' | 'removed' | 'changed'
  from?: unknown
  to?: unknown
}

const has = (d: Data, k: string) => Object.hasOwn(d, k)
const keysOf = (...all: Data[]) => [...new Set(all.flatMap((d) => Object.keys(d)))].sort((a, b) => (a < b ? -1 : 1))

/** What makes `to` of `from`, by key. */
export function changes(from: Data, to: Data): Change[] {
  return keysOf(from, to).flatMap((key): Change[] => {
    if (!has(from, key)) return [{ key, kind: 'added', to: get(to, key) }]
    if (!has(to, key)) return [{ key, kind: 'removed', from: from[key] }]
    return sameAt(from, to, key) ? [] : [{ key, kind: 'changed', from: from[key], to: get(to, key) }]
  })
}

const isObject = (v: unknown): v is Data => typeof v === 'object' && v !== null && !Array.isArray(v) && !(v instanceof Exact)

/** The JSON merge patch (RFC 7396) that makes `to` of `from`: it holds only what changed. Undefined: none can, since null removes a key there. */
export function patch(from: Data, to: Data): Data | undefined {
  const out: [string, unknown][] = []
  for (const { key, kind } of changes(from, to)) {
    const value = get(to, key)
    const before = get(from, key)
    if (kind !== 'removed' && value === null) return undefined
    const part = kind !== 'removed' && isObject(value) ? patch(isObject(before) ? before : {}, value) : (value ?? null)
    if (part === undefined) return undefined
    out.push([key, part])
  }
  return Object.fromEntries(out)
}

export type Side = 'mine' | 'theirs'
export interface Merged {
  key: string
  base?: unknown
  mine?: unknown
  theirs?: unknown
  inMine: boolean
  inTheirs: boolean
  inBase: boolean
  side?: Side
}

/** What two people made of `base`: of each key that anyone changed, whose it is to be. A key that both changed, each their way, has no side yet. */
export function merge(base: Data, mine: Data, theirs: Data): Merged[] {
  return keysOf(base, mine, theirs).flatMap((key): Merged[] => {
    const entry = {
      key,
      base: get(base, key),
      mine: get(mine, key),
      theirs: get(theirs, key),
      inMine: has(mine, key),
      inTheirs: has(theirs, key),
      inBase: has(base, key),
    }
    const byMe = !sameAt(base, mine, key)
    const byThem = !sameAt(base, theirs, key)
    if (!byMe && !byThem) return []
    const side = sameAt(mine, theirs, key) || !byThem ? 'mine' : !byMe ? 'theirs' : undefined
    return [{ ...entry, side }]
  })
}

/** `theirs` with the decisions carried out. */
export function resolve(theirs: Data, decided: Merged[]): Data {
  const out = new Map(Object.entries(theirs))
  for (const d of decided) {
    if (d.side !== 'mine') continue
    if (d.inMine) out.set(d.key, d.mine)
    else out.delete(d.key)
  }
  return Object.fromEntries(out)
}
