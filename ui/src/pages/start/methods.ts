import { queryOptions } from '@tanstack/react-query'
import { read } from '../../api/client'

// The ways to sign in that this UI knows, and those that the server says it has.

export type Kind = 'token' | 'userpass' | 'ldap' | 'github' | 'oidc' | 'jwt' | 'approle' | 'kubernetes' | 'cert'

/** One way to sign in: `mount` is where its method is, below auth/. */
export interface Way {
  value: string
  label: string
  kind: Kind
  mount: string
}

const kinds: Record<Exclude<Kind, 'token'>, string> = {
  userpass: 'Username and password',
  ldap: 'LDAP',
  oidc: 'Single sign-on (OIDC)',
  github: 'GitHub',
  approle: 'AppRole',
  kubernetes: 'Kubernetes service account',
  jwt: 'JWT',
  cert: 'TLS certificate',
}
// A browser shows its certificate to a server that has TLS, and to no other.
const possible = (kind: string): kind is Exclude<Kind, 'token'> => kind in kinds && (kind !== 'cert' || location.protocol === 'https:')
export const token: Way = { value: 'token', label: 'Token', kind: 'token', mount: '' }
export const other = 'other'

/** Every kind of method, at the path that it has unless someone chose another. */
export const usual: Way[] = Object.entries(kinds)
  .filter(([kind]) => possible(kind))
  .map(([kind, label]) => ({ value: kind, label, kind: kind as Kind, mount: kind }))

/** The way that an invitation links to, such as "userpass@staff". Its mount need not be listed. */
export function invitedWay(value: string): Way[] {
  const mount = value.match(/^userpass@(.+)$/)?.[1]
  if (!mount || mount.split('/').some((part) => ['', '.', '..'].includes(part))) return []
  return [{ value, label: labelOf('userpass', mount), kind: 'userpass', mount }]
}

const labelOf = (kind: Exclude<Kind, 'token'>, mount: string) => (mount === kind ? kinds[kind] : `${kinds[kind]} (${mount})`)

/** The methods that the namespace shows to everyone: those tuned to listing_visibility=unauth, each as its description says. */
export const shown = (namespace: string) =>
  queryOptions({
    queryKey: ['ways', namespace],
    queryFn: async ({ signal }): Promise<Way[]> => {
      const { data } = await read('sys/internal/ui/mounts', { token: '', namespace, signal })
      return Object.entries(data.auth)
        .filter(([, m]) => possible(m.type))
        .map(([path, m]) => {
          const mount = path.replace(/\/$/, '')
          const kind = m.type as Exclude<Kind, 'token'>
          return {
            value: `${kind}@${mount}`,
            label: m.description ? `${m.description} (${mount})` : labelOf(kind, mount),
            kind,
            mount,
          }
        })
    },
    staleTime: 60_000,
  })
