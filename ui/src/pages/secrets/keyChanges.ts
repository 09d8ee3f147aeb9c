import type { Data } from './data'
import { type Change, changes } from './merge'

/** What a version changed. It holds no values. */
export type KeyChanges = { keys: Pick<Change, 'key' | 'kind'>[] } | { error: unknown }

/** Compares each version with the one before it, and reads none twice. `read` returns null for a deleted version. */
export async function readKeyChanges(versions: number[], read: (version: number) => Promise<Data | null>): Promise<Map<number, KeyChanges>> {
  const reads = new Map<number, Promise<Data | null>>()

  const dataOf = async (version: number): Promise<Data> => {
    if (version === 0) return {}
    if (!reads.has(version)) reads.set(version, read(version))

    const data = await reads.get(version)
    if (!data) throw new Error(`Version ${version} was deleted.`)
    return data
  }

  const compare = async (version: number): Promise<[number, KeyChanges]> => {
    try {
      const [before, after] = await Promise.all([dataOf(version - 1), dataOf(version)])
      return [version, { keys: changes(before, after).map(({ key, kind }) => ({ key, kind })) }]
    } catch (error) {
      return [version, { error }]
    }
  }

  return new Map(await Promise.all(versions.map(compare)))
}
