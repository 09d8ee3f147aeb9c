import { queryOptions } from '@tanstack/react-query'
import { list, read, readIn, write } from '../../../api/client'
import { isMissing } from '../../../api/errors'
import { limited } from '../../../api/limit'
import { type Mounts, mounts } from '../../../api/queries'
import { type Login, mountName, username, userPath } from './person'

export const userpassMounts = (all?: Mounts) =>
  Object.entries(all?.auth ?? {})
    .filter(([, mount]) => mount.type === 'userpass')
    .map(([path, mount]) => ({ mount_path: `auth/${path}`, mount_accessor: mount.accessor ?? '', mount_type: mount.type }))

/** The users of the userpass mounts that the token can see, and the mounts that it could not list. */
export const allUsers = queryOptions({
  queryKey: ['identity', 'users'],
  staleTime: 0, // the pages of auth methods also create users
  queryFn: async ({ signal, client }) => {
    const unlisted: string[] = []
    const lists = userpassMounts(await client.fetchQuery(mounts)).map(async (mount) => {
      try {
        const names = await limited(signal, () => list(`${mount.mount_path}users`, { signal }))
        return names.map((name) => ({ ...mount, name }))
      } catch {
        unlisted.push(mountName(mount))
        return []
      }
    })
    return { users: (await Promise.all(lists)).flat(), unlisted }
  },
})

/** Null if the user does not exist. */
export const userOf = (login: Login) =>
  queryOptions({
    queryKey: ['identity', 'user', userPath(login)],
    staleTime: 0,
    queryFn: async ({ signal }) => {
      try {
        return (await limited(signal, () => readIn('auth/userpass', login.mount_path, `users/${username(login)}`, { signal }))).data
      } catch (error) {
        if (isMissing(error)) return null
        throw error
      }
    },
  })

export const readEntity = async (id: string) => (await read(`identity/entity/id/${id}`)).data

export const entityOf = async (login: Login) =>
  (await write('identity/lookup/entity', { alias_name: login.name, alias_mount_accessor: login.mount_accessor }))?.data
