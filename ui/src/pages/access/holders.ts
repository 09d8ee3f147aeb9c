import type { Holder } from '../../api/generated'

/** Reports list the users of userpass, LDAP and GitHub as roles. Returns such a user's mount, and undefined for any other holder. */
export function userMount({ kind, name, path }: Pick<Holder, 'kind' | 'name' | 'path'>) {
  const appliesToEveryone = path.endsWith('/map/users/default')
  if (kind !== 'role' || appliesToEveryone || !path.endsWith(name)) return undefined

  return /^auth\/(.+?)(\/map)?\/users\/$/.exec(path.slice(0, -name.length))?.[1]
}

export const kindOf = (holder: Holder) => (userMount(holder) ? 'person' : holder.kind)
