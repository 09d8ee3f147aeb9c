// Finds what in Kubernetes uses the secrets that are about to be deleted.
import { queryOptions } from '@tanstack/react-query'
import { limited } from '../../api/limit'
import { capabilities } from '../../api/queries'
import { counted } from '../../kit/text'
import { below } from '../secrets/folder'
import type { Kv } from '../secrets/kv'
import { type Consumer, type Consumers, maySeeConsumers, permissionPaths, readConsumers } from './consumers'
import { attribution, hasManyClusters, mayOmitWorkloads } from './uses'

export interface Deletion {
  kv: Kv
  /** Paths in the mount, or a folder with all that is below it. */
  secrets: string[] | { folder: string }
}

/** Each secret costs one request. */
const maxChecked = 200

/** Its key does not start with "kv", because a deletion waits until those queries have been fetched again. */
export const impactOf = ({ kv, secrets }: Deletion) =>
  queryOptions({
    queryKey: ['deletion impact', kv.mount, secrets],
    gcTime: 0, // every dialog checks again
    refetchOnWindowFocus: false,
    retry: false,
    queryFn: async ({ client, signal }) => {
      const all = Array.isArray(secrets) ? secrets : (await below(kv, secrets.folder, '', signal)).map((name) => secrets.folder + name)
      const first = all.slice(0, maxChecked)
      const granted = await client.fetchQuery(capabilities(first.flatMap((secret) => permissionPaths(kv, secret))))
      const allowed = first.filter((secret) => maySeeConsumers(granted, kv, secret))

      const results = await Promise.allSettled(allowed.map((secret) => limited(signal, () => readConsumers(kv, secret, signal))))
      const reports = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []))
      return summarize(reports, { all: all.length, tried: first.length, allowed: allowed.length })
    },
  })

/** Names what uses the secrets. `gaps` says why there may be more. `count` has the secrets that were left after each step. */
export function summarize(reports: Consumers[], count: { all: number; tried: number; allowed: number }) {
  const resources = reports.flatMap((report) => report.resources)
  const subject = (n: number) => (count.all === 1 ? 'this secret' : counted(n, 'secret'))

  const gaps: string[] = []
  if (count.tried < count.all) gaps.push(`Only the first ${count.tried} of ${subject(count.all)} were checked.`)
  if (count.allowed < count.tried) gaps.push(`Your token is not allowed to see the reports for ${subject(count.tried - count.allowed)}.`)
  if (reports.length < count.allowed) gaps.push(`The reports for ${subject(count.allowed - reports.length)} could not be loaded.`)
  if (reports.some((report) => !report.complete)) gaps.push('Reports may be missing, because the active node took over recently.')
  if (reports.some((report) => report.resources.length < report.total)) gaps.push('There are more resources than the server listed.')
  if (resources.some(mayOmitWorkloads)) gaps.push('Some reports do not list all workloads.')

  return { names: namesOf(resources), gaps }
}

/** The workloads, and then the resources that report none. */
function namesOf(resources: Consumer[]) {
  const showsCluster = hasManyClusters(resources)
  const label = (resource: Consumer, { kind, name }: { kind: string; name: string }) => {
    const cluster = showsCluster ? ` in cluster ${resource.cluster}` : ''
    return `${resource.namespace}/${kind}/${name}${cluster}${attribution(resource)}`
  }

  const workloads = resources.flatMap((resource) => (resource.workloads ?? []).map((workload) => label(resource, workload)))
  const others = resources.filter((resource) => !resource.workloads?.length).map((resource) => label(resource, resource))
  return [...new Set([...workloads, ...others])]
}
