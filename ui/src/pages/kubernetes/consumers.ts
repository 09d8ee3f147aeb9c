import { keepPreviousData, queryOptions } from '@tanstack/react-query'
import { read, readIn } from '../../api/client'
import { isForbidden, isMissing } from '../../api/errors'
import { allows, type Capability } from '../../api/queries'
import { at, type Kv } from '../secrets/kv'

// What operators in Kubernetes report of the resources that use secrets here. The server's active node holds it in memory.

export type { ConsumerResource as Consumer, SysConsumers as Consumers } from '../../api/generated'
export const path = 'sys/kubernetes/consumers'

export const consumers = (search: string, state: string) =>
  queryOptions({
    queryKey: ['consumers', search, state],
    refetchInterval: 30_000,
    placeholderData: keepPreviousData,
    queryFn: async ({ signal }) => (await read(path, { signal, query: { search: search || undefined, state: state || undefined } })).data,
  })

/** The paths whose capabilities `maySeeConsumers` needs. */
export const permissionPaths = (kv: Kv, secret: string) => [at.metadata(kv, secret), `${path}/${at.data(kv, secret)}`]

/** Follows the server's rule. Reading a secret's data is not enough. */
export function maySeeConsumers(granted: Record<string, Capability[]> | undefined, kv: Kv, secret: string) {
  const [onSecret, onReports] = permissionPaths(kv, secret).map((p) => granted?.[p])
  return allows(onSecret, kv.v2 ? 'read' : 'create or update') || allows(onReports, 'read')
}

export const readConsumers = async (kv: Kv, secret: string, signal: AbortSignal) => (await read(`${path}/${at.data(kv, secret)}`, { signal })).data

/** It is undefined in KV version 1, and unknown if the secret does not exist or its metadata cannot be read. */
export type CurrentVersion = { version: string; written: string } | 'unknown' | undefined

async function readCurrentVersion(kv: Kv, secret: string, signal: AbortSignal): Promise<CurrentVersion> {
  try {
    const { data } = await readIn('kv-v2', kv.mount, `metadata/${secret}`, { signal })
    const written = data.versions[data.current_version]?.created_time
    return written ? { version: String(data.current_version), written } : 'unknown'
  } catch (e) {
    if (isForbidden(e) || isMissing(e)) return 'unknown'
    throw e
  }
}

/** The resources that use one secret, and its version. That is read last, so that a write in between cannot make old reports look current. */
export const consumersOf = (kv: Kv, secret: string) =>
  queryOptions({
    queryKey: ['consumers of', at.data(kv, secret)],
    refetchInterval: 30_000,
    retry: false,
    gcTime: 0, // an earlier visit's conclusions can predate a write
    queryFn: async ({ signal }) => {
      const report = await readConsumers(kv, secret, signal)
      return { ...report, current: kv.v2 ? await readCurrentVersion(kv, secret, signal) : undefined }
    },
  })
