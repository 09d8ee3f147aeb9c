import type { QueryClient } from '@tanstack/react-query'
import { list } from '../../api/client'
import { isForbidden } from '../../api/errors'
import { limited } from '../../api/limit'
import { mounts } from '../../api/queries'

/**
 * The top-level prefixes that have leases, for a token that may list only below them. The default policy has a rule for
 * sys/leases/lookup, which outranks a wildcard, so that is true even of an administrator with a rule for "*".
 */
export async function leasePrefixes(client: QueryClient, signal: AbortSignal) {
  const engines = Object.keys((await client.fetchQuery(mounts)).secret)
  const candidates = [...new Set(['auth/', 'sys/', ...engines].map((path) => path.slice(0, path.indexOf('/') + 1)))].sort()

  async function hasLeases(prefix: string) {
    try {
      const names = await limited(signal, () => list(`sys/leases/lookup/${prefix}`, { query: { limit: 1 }, signal }))
      return names.length > 0
    } catch (e) {
      if (isForbidden(e)) return false
      throw e
    }
  }

  const found = await Promise.all(candidates.map(hasLeases))
  return candidates.filter((_, i) => found[i])
}
