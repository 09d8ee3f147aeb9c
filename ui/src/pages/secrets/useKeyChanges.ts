import { useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { limited } from '../../api/limit'
import { session } from '../../api/session'
import { type KeyChanges, readKeyChanges } from './keyChanges'
import { isDeleted, type Kv, type Metadata, metadata, readSecret } from './kv'

/** How many versions one click compares. */
const batchSize = 10

/** Undefined until the user asks. */
export type KeyChangesState = KeyChanges | 'loading' | { unknown: string } | undefined

/** Why a version cannot be compared with the one before it, if the metadata tells. */
function whyUnknown(meta: Metadata, version: number): string | undefined {
  const needed = version === 1 ? [1] : [version, version - 1]

  for (const number of needed) {
    const info = meta.versions[number]
    if (!info) return `version ${number} is no longer kept`
    if (info.destroyed) return `version ${number} is destroyed`
    if (isDeleted(info)) return `version ${number} is deleted`
  }
  return undefined
}

/** The keys that versions changed. Each read is audited and counts as a use, so only `load` reads, and nothing is refetched. */
export function useKeyChanges(kv: Kv, path: string, meta: Metadata) {
  const client = useQueryClient()
  const [results, setResults] = useState<Record<string, KeyChangesState>>({})

  // A secret that is deleted and created again reuses its version numbers.
  const idOf = (version: number) => `${version} ${meta.versions[version]?.created_time}`

  const stateOf = (version: number): KeyChangesState => {
    const unknown = whyUnknown(meta, version)
    return unknown ? { unknown } : results[idOf(version)]
  }

  const needsRead = (version: number) => {
    const state = stateOf(version)
    if (state === 'loading') return false
    return state === undefined || 'error' in state
  }

  const store = (version: number, state: KeyChangesState) => setResults((all) => ({ ...all, [idOf(version)]: state }))

  // The keys appear beside the author and time in `meta`, so they must come from the same write.
  const readListed = async (version: number) => {
    const stored = await readSecret(kv, path, version)
    if (stored.created === meta.versions[version]?.created_time) return stored.data

    void client.invalidateQueries({ queryKey: metadata(kv, path).queryKey })
    throw new Error(`Version ${version} was replaced.`)
  }

  /** Loads a batch of versions, from `newest` down. */
  const load = async (newest: number) => {
    const batch = Array.from({ length: Math.min(batchSize, newest) }, (_, i) => newest - i).filter(needsRead)
    for (const version of batch) store(version, 'loading')

    const read = (version: number) => limited(session.signal(), () => readListed(version))
    for (const [version, changes] of await readKeyChanges(batch, read)) store(version, changes)
  }

  return { stateOf, load }
}
