import { type QueryClient, queryOptions } from '@tanstack/react-query'
import { reportOptions } from '../../api/access'
import { list, readFields } from '../../api/client'
import { isMissing } from '../../api/errors'
import type { Holder } from '../../api/generated'
import { limited } from '../../api/limit'
import { foldCase } from '../../api/names'
import { allows, type Capability, capabilities, mounts } from '../../api/queries'
import { kinds } from '../auth/methods'
import { named } from '../identity/identity'
import { policiesIn } from './usage'

// No report lists the holders of a policy. So this reads each group, entity and role once, for all policies together.

/** Each read writes to the audit log, so more records than this are read only on request. */
const maxAutomaticReads = 200
const batchSize = 200

export interface NamedHolder extends Holder {
  label: string
  /** Such as "group" or "team". Empty where the label says enough. */
  noun: string
}

export interface Holders {
  byPolicy: Map<string, NamedHolder[]>
  /** Whether any list or record could not be read. */
  incomplete: boolean
  /** The number of records that are read only on request. */
  deferred: number
}

interface Scan {
  client: QueryClient
  signal: AbortSignal
  result: Holders
}

/** Sends a request if the token may. A refusal or a failure marks the result as incomplete. */
async function attempt<T>({ client, signal, result }: Scan, need: Capability, path: string, request: () => Promise<T>): Promise<T | undefined> {
  try {
    const granted = await client.fetchQuery(capabilities([path]))
    if (allows(granted[path], need)) return await limited(signal, request)
  } catch (error) {
    signal.throwIfAborted()
    if (isMissing(error)) return undefined
  }

  result.incomplete = true
  return undefined
}

async function listRecords(scan: Scan): Promise<NamedHolder[]> {
  const { client, signal } = scan
  const methods = Object.entries((await client.fetchQuery(mounts)).auth).map(([path, { type }]) => ({ mount: path.slice(0, -1), kind: kinds[type] }))
  if (methods.some(({ kind }) => !kind)) scan.result.incomplete = true // a plugin's roles are unknown

  const collections = methods.flatMap(({ mount, kind }) => (kind?.items ?? []).map(({ path, one }) => ({ mount, one, path: `auth/${mount}/${path}` })))
  const [groups = [], entities = [], ...roleNames] = await Promise.all([
    attempt(scan, 'list', 'identity/group/id', () => client.fetchQuery(named('group'))),
    attempt(scan, 'list', 'identity/entity/id', () => client.fetchQuery(named('entity'))),
    ...collections.map(({ path }) => attempt(scan, 'list', path, () => list(path, { signal }))),
  ])

  const records: NamedHolder[] = []
  for (const { id, name, label } of groups) records.push({ kind: 'group', noun: 'group', name, label, path: `identity/group/id/${id}` })

  const ownerOfLogin = new Map<string, { name: string; label: string }>()
  for (const { id, name, label, aliases } of entities) {
    records.push({ kind: 'entity', noun: '', name, label, path: `identity/entity/id/${id}` })
    for (const alias of aliases ?? []) ownerOfLogin.set(`${alias.mount_path}${foldCase(alias.name)}`, { name, label })
  }

  for (const [i, { mount, one, path }] of collections.entries()) {
    const isUser = one === 'user'
    for (const name of roleNames[i] ?? []) {
      const owner = isUser ? ownerOfLogin.get(`auth/${mount}/${name}`) : undefined
      records.push({ kind: 'role', noun: isUser ? '' : one, name, label: owner?.label ?? `${name} (${mount})`, entity: owner?.name, path: `${path}/${name}` })
    }
  }

  for (const { mount, kind } of methods) {
    if (!kind?.settings?.includes('token_policies')) continue
    records.push({ kind: 'role', noun: '', name: 'every login', label: `every login (${mount})`, path: `auth/${mount}/config` })
  }

  return records
}

/** The groups, entities and roles that name each policy. */
export const policyHolders = (readAll: boolean) =>
  queryOptions({
    ...reportOptions,
    queryKey: ['access', 'holders', readAll],
    queryFn: async ({ client, signal }) => {
      const result: Holders = { byPolicy: new Map(), incomplete: false, deferred: 0 }
      const scan = { client, signal, result }

      const records = await listRecords(scan)
      if (!readAll && records.length > maxAutomaticReads) return { ...result, deferred: records.length }

      for (let start = 0; start < records.length; start += batchSize) {
        const batch = records.slice(start, start + batchSize)
        const responses = await Promise.all(batch.map(({ path }) => attempt(scan, 'read', path, () => readFields(path, { signal }))))

        for (const [i, holder] of batch.entries()) {
          for (const policy of policiesIn(responses[i]?.data ?? {})) {
            const holders = result.byPolicy.get(policy) ?? []
            holders.push(holder)
            result.byPolicy.set(policy, holders)
          }
        }
      }

      return result
    },
  })
