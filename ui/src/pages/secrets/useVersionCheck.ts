import { useQueryClient } from '@tanstack/react-query'
import { readIn } from '../../api/client'
import { type Kv, type Metadata, readSecret, type Secret } from './kv'

/** Identifies a version. Its number is not enough, because a recreated secret reuses it. */
export type VersionId = Pick<Secret, 'version' | 'created' | 'destroyed'>

export const versionIn = (meta: Metadata, version = meta.current_version): VersionId => ({
  version,
  created: meta.versions[version]?.created_time,
  destroyed: meta.versions[version]?.destroyed,
})

/** Returns a check that throws unless the version that the user chose is still stored. */
export function useVersionCheck(kv: Kv, path: string, { mayReadMetadata }: { mayReadMetadata: boolean }) {
  const client = useQueryClient()

  // Prefer the metadata, because reading the data counts as a use of the secret.
  async function readVersion(version?: number): Promise<VersionId> {
    if (!mayReadMetadata) return readSecret(kv, path, version)

    const { data } = await readIn('kv-v2', kv.mount, `metadata/${path}`)
    return versionIn(data, version)
  }

  return async (chosen: VersionId, { mustBeCurrent = false } = {}) => {
    const stored = await readVersion(mustBeCurrent ? undefined : chosen.version)
    const wasDestroyed = stored.destroyed && !chosen.destroyed
    if (stored.version === chosen.version && stored.created === chosen.created && !wasDestroyed) return

    void client.invalidateQueries({ queryKey: ['kv', kv.mount] })
    throw new Error(`Version ${chosen.version} was ${wasDestroyed ? 'destroyed' : 'removed or replaced'}. Nothing was changed.`)
  }
}
