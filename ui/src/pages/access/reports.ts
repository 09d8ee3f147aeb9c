import { type QueryClient, queryOptions } from '@tanstack/react-query'
import { type AccessQuery, reportOptions } from '../../api/access'
import { read } from '../../api/client'
import type { Holder } from '../../api/generated'
import { limited } from '../../api/limit'
import { allows, capabilities } from '../../api/queries'
import { session } from '../../api/session'
import { maxLimit } from '../../kit/report'
import { named } from '../identity/identity'
import { methodsIn, namespaceOf } from './holders'
import { type Directory, principalsOf } from './principals'

/** The requests to check, by the name of their action. */
export type Actions = Record<string, AccessQuery>

const entitiesPath = 'identity/entity/id'

/** Reads what the token may. A failure only leaves rows unmerged. */
async function readDirectory(holders: Holder[], client: QueryClient, signal: AbortSignal): Promise<Directory> {
  const namespace = session.namespace()
  const groups = [...new Set(holders.filter((holder) => holder.kind === 'group' && namespaceOf(holder) === namespace).map((group) => group.path))]

  async function may(path: string, capability: 'read' | 'list') {
    const granted = await client.fetchQuery(capabilities([path]))
    return allows(granted[path], capability)
  }

  async function readEntities() {
    return (await may(entitiesPath, 'list')) ? client.fetchQuery({ ...named('entity'), staleTime: 0 }) : []
  }

  async function isInternal(path: string) {
    if (!(await may(path, 'read'))) return false
    const { data } = await limited(signal, () => read(path as `identity/group/id/${string}`, { signal }))
    return data.type === 'internal'
  }

  const readMethods = async (within: string) => [within, await client.fetchQuery(methodsIn(within)).catch(() => ({}))] as const
  const [entities, methods, internal] = await Promise.all([
    readEntities().catch(() => []),
    Promise.all([...new Set(holders.map(namespaceOf))].map(readMethods)),
    Promise.all(groups.map((path) => isInternal(path).catch(() => false))),
  ])
  return { namespace, entities, methods: Object.fromEntries(methods), internalGroups: groups.filter((_, i) => internal[i]) }
}

/** Runs a report for each action, and merges them. A lower limit would cut off people, because policies and roles come first. */
export const accessList = (actions: Actions) =>
  queryOptions({
    ...reportOptions,
    queryKey: ['access', 'list', actions],
    queryFn: async ({ client, signal }) => {
      const reports = await Promise.all(
        Object.entries(actions).map(async ([action, query]) => {
          const { data, warnings } = await limited(signal, () => read('sys/access/who', { signal, query: { ...query, limit: maxLimit } }))
          return { ...data, action, warnings: warnings ?? [] }
        }),
      )
      const grants = reports.flatMap((report) => report.grants.map((grant) => ({ ...grant, action: report.action })))

      // The report about one kind of write says that it omits the others.
      const selfContained = reports.length === 1 ? reports : reports.filter(({ capability }) => capability !== 'update' && capability !== 'patch')

      return {
        ...principalsOf(grants, await readDirectory(grants, client, signal)),
        path: reports[0]?.path,
        capability: reports.length === 1 ? reports[0]?.capability : undefined,
        isOpen: reports.some((report) => report.open),
        isTruncated: reports.some((report) => report.total > report.grants.length),
        warnings: reports.flatMap((report) => report.warnings),
        omissions: [...new Set(selfContained.flatMap((report) => report.omissions ?? []))],
      }
    },
  })
