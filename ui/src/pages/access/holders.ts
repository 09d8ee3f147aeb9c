import { queryOptions } from '@tanstack/react-query'
import { read } from '../../api/client'
import type { Holder } from '../../api/generated'
import { allows, capabilities } from '../../api/queries'
import { session } from '../../api/session'

// What kind of holder a report names. `vault policy who` has similar rules.

/** Auth methods by path, such as "userpass/". */
export type Methods = Record<string, { type: string }>

export const namespaceOf = (holder: Pick<Holder, 'namespace'>) => (holder.namespace ?? '').replace(/\/$/, '')

/** The auth methods of a namespace that the token may see. Without them, a role stays a role. */
export const methodsIn = (namespace: string) =>
  queryOptions({
    queryKey: ['mounts', 'auth', namespace],
    staleTime: 30_000,
    refetchOnWindowFocus: false,
    queryFn: async ({ client, signal }): Promise<Methods> => {
      const granted = namespace === session.namespace() ? await client.fetchQuery(capabilities(['sys/auth'])) : {}
      if (allows(granted['sys/auth'], 'read')) return (await read('sys/auth', { signal })).data

      return (await read('sys/internal/ui/mounts', { namespace, signal })).data.auth
    },
  })

/** The auth method of a role, or the one that issued a token. A mount's path does not prove its type. */
export function methodOf({ path }: Pick<Holder, 'path'>, methods: Methods) {
  const found = Object.entries(methods).find(([mount]) => path.startsWith(`auth/${mount}`))
  return found && { mount: found[0].slice(0, -1), type: found[1].type }
}

/** People use the JWT and certificate methods too. */
export const isApplicationMethod = (type?: string) => type === 'approle' || type === 'kubernetes'

/** "config" stands for a whole LDAP or GitHub mount, whose own path may end in users/. If the mount is unknown, only an entity proves a user. */
function appliesToEveryone({ name, path, entity }: Holder, methods: Methods) {
  if (path.endsWith('/map/users/default')) return true

  const method = methodOf({ path }, methods)
  return method ? path === `auth/${method.mount}/config` : name === 'config' && !entity
}

/** Reports list the users of userpass, LDAP and GitHub as roles. Returns such a user's mount, and undefined for any other holder. */
export function userMount(holder: Holder, methods: Methods) {
  const { kind, name, path } = holder
  if (kind !== 'role' || appliesToEveryone(holder, methods) || !path.endsWith(name)) return undefined

  return /^auth\/(.+?)(\/map)?\/users\/$/.exec(path.slice(0, -name.length))?.[1]
}

export const isLoginToken = ({ kind, path }: Holder) => kind === 'token' && !path.startsWith('auth/token/')

export type Kind = Holder['kind'] | 'person' | 'application'

export function kindOf(holder: Holder, methods: Methods = {}): Kind {
  if (userMount(holder, methods)) return 'person'
  if (holder.kind === 'role' && isApplicationMethod(methodOf(holder, methods)?.type)) return 'application'
  return holder.kind
}
