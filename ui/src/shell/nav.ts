import { useQuery } from '@tanstack/react-query'
import { allows, capabilities, useNamespace } from '../api/queries'
import type { IconName } from '../kit'

export interface NavEntry {
  label: string
  to: string
  icon: IconName
  /** The letter that leads here after g. */
  key: string
  /** A path of the API: the entry is offered to those who may do `needs` there. Nothing: to everyone. */
  path?: string
  needs?: 'read' | 'list' | 'update' | 'sudo'
  /** Reading this path is enough too. */
  orRead?: string
  /** The page is about the whole cluster, so only the root namespace has it. */
  rootOnly?: boolean
  /** Other words that the search finds it by. Tabs and tasks are in search/tasks.ts. */
  keywords?: string
}

/** What the side of every page lists. A page adds its line here. */
export const nav: { section: string; entries: NavEntry[] }[] = [
  {
    section: 'Use',
    entries: [
      { label: 'Start', to: '/', keywords: 'home dashboard', icon: 'home', key: 'h' },
      { label: 'Secrets', to: '/secrets', keywords: 'engines mounts create secret connect application issue certificate', icon: 'key', key: 's' },
    ],
  },
  {
    section: 'Access',
    entries: [
      {
        label: 'People',
        to: '/identity',
        keywords: 'add remove person colleague reset sessions',
        icon: 'people',
        key: 'i',
        path: 'identity/entity/id',
        needs: 'list',
      },
      { label: 'Policies', to: '/policies', keywords: 'policy acl permissions', icon: 'shield', key: 'p', path: 'sys/policies/acl', needs: 'list' },
      {
        label: 'Auth methods',
        to: '/auth',
        keywords: 'login sign-in sso ldap userpass approle enable add create users',
        icon: 'user',
        key: 'm',
        path: 'sys/auth',
        needs: 'read',
      },
      {
        label: 'Second factors',
        to: '/factors',
        keywords: 'mfa 2fa two-factor multi-factor passkeys webauthn totp',
        icon: 'lock',
        key: 'f',
        path: 'identity/mfa/method',
        needs: 'list',
      },
      { label: 'OIDC provider', to: '/oidc', icon: 'out', key: 'o', path: 'identity/oidc/client', needs: 'list' },
      {
        label: 'Tokens and leases',
        to: '/tokens',
        keywords: 'lookup renew revoke',
        icon: 'clock',
        key: 't',
        path: 'auth/token/lookup-accessor',
        needs: 'update',
      },
      { label: 'Namespaces', to: '/namespaces', keywords: 'tenants', icon: 'folder', key: 'n', path: 'sys/namespaces', needs: 'list' },
    ],
  },
  {
    section: 'Operate',
    entries: [
      {
        label: 'Cluster',
        to: '/cluster',
        icon: 'server',
        key: 'c',
        path: 'sys/storage/raft/configuration',
        needs: 'read',
        orRead: 'sys/metrics/history',
        rootOnly: true,
      },
      { label: 'Recover', to: '/recover', icon: 'undo', key: 'r', path: 'sys/storage/raft/snapshot-load', needs: 'list' },
      { label: 'Kubernetes', to: '/kubernetes', keywords: 'k8s operator sync', icon: 'wheel', key: 'k', path: 'sys/kubernetes/consumers', needs: 'read' },
      {
        label: 'Quotas',
        to: '/quotas',
        keywords: 'rate limits throttle',
        icon: 'chart',
        key: 'q',
        path: 'sys/quotas/rate-limit',
        needs: 'list',
        rootOnly: true,
      },
      { label: 'Audit', to: '/audit', keywords: 'logs history', icon: 'list', key: 'a', path: 'sys/internal/audit/search', needs: 'read' },
    ],
  },
]

export const navEntries = nav.flatMap((section) => section.entries)

/** The entries that the token may use in the current namespace. */
export function useNavEntries() {
  const inRoot = useNamespace() === ''
  const { data } = useQuery(capabilities(navEntries.flatMap((e) => [e.path ?? [], e.orRead ?? []].flat())))
  return navEntries.filter((e) => (inRoot || !e.rootOnly) && (!e.path || allows(data?.[e.path], e.needs ?? 'read') || allows(data?.[e.orRead ?? ''], 'read')))
}
