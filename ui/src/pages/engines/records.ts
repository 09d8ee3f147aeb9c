import { queryOptions } from '@tanstack/react-query'
import { list, readFields } from '../../api/client'
import { isForbidden } from '../../api/errors'
import type { Fields } from '../../api/records'

// Shared by the engines that manage credentials of another service: databases, Kubernetes and LDAP.

/** The named records of one kind in an engine, such as its roles. */
export interface Collection {
  /** Their path segment, in the API and in the page's address: "roles". */
  id: string
  many: string
  one: string
  about: string
  /** What deleting one causes. */
  deleted: string
}

/** The prefix of all query keys of a mount. */
export const engineKey = (mount: string) => ['engine', mount]

/** The names at `path`, and below it: those of LDAP static roles may contain slashes. A folder that the token may not list is left out. */
async function listNested(path: string, signal: AbortSignal): Promise<string[]> {
  const below = (folder: string) =>
    listNested(path + folder, signal).then(
      (names) => names.map((n) => folder + n),
      (e) => (isForbidden(e) ? [] : Promise.reject(e)),
    )
  const names = await list(path, { signal })
  return (await Promise.all(names.map((n) => (n.endsWith('/') ? below(n) : [n])))).flat()
}

export const recordNames = (mount: string, id: string) =>
  queryOptions({ queryKey: [...engineKey(mount), id], queryFn: ({ signal }) => listNested(`${mount}${id}/`, signal) })

export const record = (mount: string, id: string, name: string) =>
  queryOptions({
    queryKey: [...engineKey(mount), id, name],
    queryFn: async ({ signal }): Promise<Fields> => (await readFields(`${mount}${id}/${name}`, { signal })).data,
    enabled: name !== '',
  })

export const overviewLink = (mount: string) => ({ to: '/secrets/$mount/list/$', params: { mount, _splat: '' } }) as const

/** The page at `path` below the mount: "roles/reader", or "roles" for a new role. */
export const pageLink = (mount: string, path: string) => ({ to: '/secrets/$mount/show/$', params: { mount, _splat: path } }) as const
