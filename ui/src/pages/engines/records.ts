import { queryOptions } from '@tanstack/react-query'
import type { LinkProps } from '@tanstack/react-router'
import { list, readFields } from '../../api/client'
import { isForbidden, isMissing } from '../../api/errors'
import type { Need } from '../../api/queries'
import type { Fields } from '../../api/records'

// Shared by the pages that manage named records: databases, Kubernetes, LDAP, SSH, TOTP and the OIDC provider.

/** The named records of one kind in an engine, such as its roles. */
export interface Collection {
  /** Their path segment, in the API and in the page's address: "roles". */
  id: string
  many: string
  one: string
  about: string
  /** What deleting one causes. */
  deleted: string
  /** A write resets the fields that it omits. */
  replaces?: boolean
  /** The capability that creates one: "update" if the route does not tell creating from updating. */
  createNeeds?: Need
  /** The name of a record that always exists, and cannot be deleted. */
  builtIn?: string
  /** Where their pages are, if not below the mount's. */
  links?: Links
}

export interface Links {
  /** The pages above a record's. The last one lists the records. */
  trail: { label: string; link: LinkProps }[]
  /** The page of a record; for "", the form that creates one. */
  page: (name: string) => LinkProps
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

/** The records of a list that has `key_info`, each with its name. */
export const recordRows = <T>(mount: string, id: string, read: (options: ListOptions) => Promise<{ data: { key_info: Record<string, T> } }>) =>
  queryOptions({
    queryKey: [...engineKey(mount), `${id}/`],
    queryFn: ({ signal }): Promise<(T & { name: string })[]> =>
      read({ query: { list: true }, signal }).then(
        ({ data }) => Object.entries(data.key_info).map(([name, info]) => ({ ...info, name })),
        (e) => (isMissing(e) ? [] : Promise.reject(e)),
      ),
  })
type ListOptions = { query: { list: true }; signal: AbortSignal }

export const record = (mount: string, id: string, name: string) =>
  queryOptions({
    queryKey: [...engineKey(mount), id, name],
    queryFn: async ({ signal }): Promise<Fields> => (await readFields(`${mount}${id}/${name}`, { signal })).data,
    enabled: name !== '',
  })

export const overviewLink = (mount: string) => ({ to: '/secrets/$mount/list/$', params: { mount, _splat: '' } }) as const

/** The page at `path` below the mount: "roles/reader", or "roles" for a new role. */
export const pageLink = (mount: string, path: string) => ({ to: '/secrets/$mount/show/$', params: { mount, _splat: path } }) as const

export const engineTrail = (mount: string): Links['trail'] => [
  { label: 'Secrets', link: { to: '/secrets' } },
  { label: mount, link: overviewLink(mount) },
]

export const linksOf = (mount: string, of: Collection): Links =>
  of.links ?? { trail: engineTrail(mount), page: (name) => pageLink(mount, name ? `${of.id}/${name}` : of.id) }
