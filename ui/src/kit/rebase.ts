import { stringify } from '../api/json'
import type { Fields } from '../api/records'
import { secondsOf } from './durations'

// Applies a user's edit to a record that someone else may have changed meanwhile.

export type Side = 'mine' | 'theirs'

/** A field, or one `key` of a map, that both sides changed in different ways. */
export interface Conflict {
  field: string
  key?: string
  mine: unknown
  theirs: unknown
}

/** A write of some fields, and what they held without the user's edit. */
export interface Write {
  changes: Fields
  replaced: Fields
}

/** The edited fields of a record: when the edit began, as the user left them, and as they are stored now. */
type Versions<T> = Record<'base' | Side, T>

const isMap = (value: unknown): value is Fields => typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype

const isOrdered = (field: string) => /_statements$|^manual_chain$/.test(field)

const isEmpty = (value: unknown) => Object.keys(value ?? {}).length === 0

/** Such a list or map restricts nothing once it is empty. */
const isRestriction = (field: string) => /bound_|allowed_|required_|cidr|_ranges$|_options$/.test(field)

/** Whether the removals of both sides together lift a restriction that each side meant to keep. */
const liftsRestriction = (field: string, { mine, theirs }: Versions<unknown>, merged: unknown) =>
  isRestriction(field) && isEmpty(merged) && !isEmpty(mine) && !isEmpty(theirs)

function rebaseList({ base, mine, theirs }: Versions<Set<unknown>>) {
  const removed = base.difference(mine)
  const added = mine.difference(base)
  return [...theirs.difference(removed).union(added)]
}

const asSet = (list: unknown) => new Set(Array.isArray(list) ? list : [])
const asMap = (map: unknown) => new Map(isMap(map) ? Object.entries(map) : [])
const convert = <T>({ base, mine, theirs }: Versions<unknown>, to: (value: unknown) => T): Versions<T> => ({
  base: to(base),
  mine: to(mine),
  theirs: to(theirs),
})

/** Whether two values mean the same. A request omits an empty value, and a server may sort a list, or return 24h as 1d. */
function same(field: string, a: unknown, b: unknown) {
  const hasUnit = [a, b].some((value) => typeof value === 'string' && /\d[smhd]$/.test(value))

  function normalize(value: unknown) {
    if (typeof value === 'string' && hasUnit) return secondsOf(value) ?? value
    if (value === undefined || (typeof value === 'object' && isEmpty(value))) return ''
    if (isMap(value)) return Object.entries(value).sort()
    return Array.isArray(value) && !isOrdered(field) ? value.toSorted() : value
  }
  return stringify(normalize(a)) === stringify(normalize(b))
}

/**
 * Returns the fields to write. Lists and maps keep the changes of both sides, and `winner` decides the conflicts.
 * `unconfirmed` has the user's earlier writes that got no response.
 */
export function rebase({ base, mine, theirs }: Versions<Fields>, winner: Side, unconfirmed: Write[] = []): Write & { conflicts: Conflict[] } {
  const conflicts: Conflict[] = []

  /** Decides about a value that someone else has changed too. */
  function choose(field: string, value: Versions<unknown>, key?: string) {
    if (same(field, value.mine, value.theirs)) return value.theirs

    conflicts.push({ field, key, mine: value.mine, theirs: value.theirs })
    return value[winner]
  }

  function rebaseMap(field: string, maps: Versions<Map<string, unknown>>) {
    const result = new Map(maps.theirs)
    for (const key of new Set([...maps.base.keys(), ...maps.mine.keys()])) {
      const value = { base: maps.base.get(key), mine: maps.mine.get(key), theirs: maps.theirs.get(key) }
      if (stringify(value.base) === stringify(value.mine)) continue

      const rebased = stringify(value.base) === stringify(value.theirs) ? value.mine : choose(field, value, key)
      if (rebased === undefined) result.delete(key)
      else result.set(key, rebased)
    }
    return Object.fromEntries(result)
  }

  function combine(field: string, value: Versions<unknown>) {
    let merged: unknown
    if (isMap(value.mine)) merged = rebaseMap(field, convert(value, asMap))
    else if (Array.isArray(value.mine) && !isOrdered(field)) merged = rebaseList(convert(value, asSet))

    const isSafe = merged !== undefined && !liftsRestriction(field, value, merged)
    return isSafe ? merged : choose(field, value)
  }

  function apply(field: string, value: Versions<unknown>) {
    if (same(field, value.base, value.theirs)) return value.mine
    return stringify(value.base) === stringify(value.mine) ? value.theirs : combine(field, value)
  }

  const changes: Fields = {}
  const replaced: Fields = {}
  for (const field of Object.keys(mine)) {
    const stored = theirs[field]
    const writes = unconfirmed.filter((write) => Object.hasOwn(write.changes, field))
    if (writes.length === 0 && stringify(base[field]) === stringify(mine[field])) continue

    // If the field holds the user's own write, the edit applies to what that replaced.
    const own = writes.findLast((write) => same(field, write.changes[field], stored) || same(field, write.replaced[field], stored))
    const earlier = own ?? writes.at(-1)
    replaced[field] = earlier ? earlier.replaced[field] : stored
    let result = apply(field, { base: base[field], mine: mine[field], theirs: replaced[field] })

    // Otherwise nobody can tell whether that write arrived, or whose change an item is.
    if (earlier && !own) result = choose(field, { base: base[field], mine: result, theirs: stored })

    const isStored = same(field, result, stored) && !same(field, base[field], stored)
    if (!isStored) changes[field] = result
  }
  return { changes, replaced, conflicts }
}
