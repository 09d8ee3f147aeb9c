import { list } from '../../../api/client'
import { isForbidden } from '../../../api/errors'
import { limited } from '../../../api/limit'
import { at, type Data, type Kv, readCurrent } from '../kv'

/** What to compare. The columns are names in the folder: all of them folders, or all of them secrets. */
export interface Scope {
  kv: Kv
  folder: string
  columns: string[]
}

/** The result of reading one secret. `data` is empty unless it was found. */
export interface Reading {
  path: string
  state: 'found' | 'missing' | 'deleted' | 'destroyed' | 'denied' | 'failed'
  data: Data
  error?: unknown
}

/** A secret in every column. Its name is relative to the columns, so it is empty if they are secrets. */
export interface SecretSet {
  name: string
  readings: Reading[]
}

export interface Comparison {
  secrets: SecretSet[]
  /** The secrets and folders that are not read yet, relative to the columns. */
  pending: string[]
  /** The paths of the folders that could not be listed. */
  unlisted: string[]
}

export const notStarted: Comparison = { secrets: [], pending: [''], unlisted: [] }

/** The most requests that one click sends for each column. */
export const batchSize = 200

export async function readOne(kv: Kv, path: string, signal: AbortSignal): Promise<Reading> {
  try {
    const { data, version, destroyed } = await limited(signal, () => readCurrent(kv, path, signal))
    if (data) return { path, state: 'found', data }
    if (version === 0) return { path, state: 'missing', data: {} }
    return { path, state: destroyed ? 'destroyed' : 'deleted', data: {} }
  } catch (error) {
    return { path, state: isForbidden(error) ? 'denied' : 'failed', data: {}, error }
  }
}

/** Also reads the columns that do not list the secret: a policy can filter a listing, so only a read proves a gap. */
export async function readSet({ kv, folder, columns }: Scope, name: string, signal: AbortSignal): Promise<SecretSet> {
  const readings = await Promise.all(columns.map((column) => readOne(kv, folder + column + name, signal)))
  return { name, readings }
}

/** Merges the names that a subfolder has in each column. */
async function listSet({ kv, folder, columns }: Scope, subfolder: string, signal: AbortSignal) {
  const paths = columns.map((column) => folder + column + subfolder)
  const results = await Promise.allSettled(paths.map((path) => limited(signal, () => list(at.metadata(kv, path), { signal }))))

  const names = new Set(results.flatMap((result) => (result.status === 'fulfilled' ? result.value : [])))
  return {
    names: [...names].sort().map((name) => subfolder + name),
    unlisted: paths.filter((_, i) => results[i]?.status === 'rejected'),
  }
}

/** Continues a comparison by one batch, depth first. */
export async function readBatch(scope: Scope, previous: Comparison, signal: AbortSignal): Promise<Comparison> {
  const unlisted = [...previous.unlisted]
  const names: string[] = []
  let pending = [...previous.pending]

  for (let step = 0; step < batchSize; step++) {
    const name = pending.shift()
    if (name === undefined) break

    const isFolder = `${scope.columns[0]}${name}`.endsWith('/')
    if (isFolder) {
      const listing = await listSet(scope, name, signal)
      pending = [...listing.names, ...pending]
      unlisted.push(...listing.unlisted)
    } else {
      names.push(name)
    }
  }

  const secrets = await Promise.all(names.map((name) => readSet(scope, name, signal)))
  return { secrets: [...previous.secrets, ...secrets], pending, unlisted }
}
