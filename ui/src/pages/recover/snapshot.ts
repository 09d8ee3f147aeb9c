import { queryOptions, useQuery } from '@tanstack/react-query'
import { useSearch } from '@tanstack/react-router'
import { list, read, write } from '../../api/client'
import { isMissing } from '../../api/errors'
import { timeout } from '../../api/outage'
import { allows, type Capability, capabilities, capabilityQuery, useNamespace, useSession } from '../../api/queries'

export type { LoadedStatus as LoadedSnapshot } from '../../api/generated'

export const loadPath = 'sys/storage/raft/snapshot-load'

/** Snapshots are loaded in the root namespace, whichever namespace is recovered from them. */
export const inRoot = { namespace: '' }

/** The loaded snapshot, or null. The server has at most one. */
export const loadedSnapshot = queryOptions({
  queryKey: ['loaded-snapshot'],
  queryFn: async ({ signal }) => {
    const [id] = await list(loadPath, { ...inRoot, signal })
    if (!id) return null
    try {
      return (await read(`${loadPath}/${id}`, { ...inRoot, signal })).data
    } catch (e) {
      if (isMissing(e)) return null
      throw e
    }
  },
  refetchInterval: ({ state }) => (state.data?.status === 'loading' ? 1000 : 10_000),
})

/** Like useMay, for a path of the root namespace. It is undefined until the server has responded. */
export function useMayInRoot(path: string, ...what: Capability[]): boolean | undefined {
  const session = useSession()
  const elsewhere = useNamespace() !== ''
  const foreign = session.kind === 'out' || session.who.home !== ''
  const here = useQuery({ ...capabilities([path]), enabled: !foreign && !elsewhere })
  const checkInRoot = async () => (await write('sys/capabilities-self', { paths: [path] }, { ...inRoot, timeout })).data as Record<string, Capability[]>
  const root = useQuery({ ...capabilityQuery(['root-capabilities', path], checkInRoot), enabled: !foreign && elsewhere })
  const { data, error } = elsewhere ? root : here
  return foreign || (error && !data) ? false : data && allows(data[path], ...what)
}

/** Whether the token may find out which snapshot is loaded. */
export function useMaySeeSnapshot() {
  const mayList = useMayInRoot(loadPath, 'list')
  const mayRead = useMayInRoot(`${loadPath}/id`, 'read')
  return mayList && mayRead
}

export const useMayUnload = () => useMayInRoot(`${loadPath}/id`, 'delete')

/** The secret that the user came to recover. */
export function useWanted(): { mount: string; path: string; version?: string } | undefined {
  const { mount, path, version } = useSearch({ strict: false })
  return mount && path !== undefined ? { mount, path, version } : undefined
}

export const isFolder = (path: string) => path === '' || path.endsWith('/')

/** The page of a secret or folder in the loaded snapshot. */
export const wantedLink = ({ mount, path, version }: { mount: string; path: string; version?: string }) =>
  ({ to: isFolder(path) ? '/recover/$mount/list/$' : '/recover/$mount/show/$', params: { mount, _splat: path }, search: { version } }) as const
