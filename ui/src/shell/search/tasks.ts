import { useQuery } from '@tanstack/react-query'
import { allows, type Capability, capabilities, useNamespace } from '../../api/queries'
import { type NavEntry, navEntries } from '../nav'

/** `url` is a route, with an optional tab. A task without a path is offered to those who have its page in the menu. */
type Task = [label: string, url: string, keywords: string, path?: string, ...needs: Capability[]]

const tasks: Task[] = [
  ['Enable a secrets engine', '/secrets/enable', 'add create new mount', 'sys/mounts/new', 'update'],
  ['Stale secrets', '/secrets/stale', 'expired unused unread rotation due', 'sys/kv/stale', 'read'],
  ['Create an administrator', '/administrator', 'add new first admin user revoke root token', 'sys/auth/userpass', 'root'],
  ['Create a policy', '/policies/create', 'add new write acl', 'sys/policies/acl/new', 'update'],
  ['Policies: Test a token', '/policies?tab=test', 'capabilities permission denied'],
  ['Policies: Check access', '/policies?tab=access', 'who has can read permissions'],
  ['Policies: Review', '/policies?tab=review', 'access risks unused'],
  ['Policies: Passwords', '/policies?tab=passwords', 'policy generator', 'sys/policies/password', 'list'],
  ['Groups', '/identity?tab=group', 'add create members', 'identity/group/id', 'list'],
  ['Entities', '/identity?tab=entity', 'identity entity aliases merge'],
  ['Require a second factor', '/factors?tab=enforcements', 'mfa 2fa enforcement'],
  ['Your account: password and second factors', '/account', 'change my mfa 2fa passkeys authenticator profile'],
  ['OIDC provider: Clients', '/oidc?tab=client', ''],
  ['OIDC provider: Providers', '/oidc?tab=provider', ''],
  ['OIDC provider: Assignments', '/oidc?tab=assignment', ''],
  ['OIDC provider: Scopes', '/oidc?tab=scope', ''],
  ['OIDC provider: Keys', '/oidc?tab=key', ''],
  ['All tokens', '/tokens?tab=list', 'list find accessors', 'auth/token/accessors', 'list', 'sudo'],
  ['Create a token', '/tokens?tab=create', 'add new', 'auth/token/create', 'update'],
  ['Renew or revoke a lease', '/tokens?tab=leases', 'leases', 'sys/leases/lookup/auth', 'list', 'sudo'],
  ['Cluster: Health', '/cluster?tab=health', 'status latency errors monitoring', 'sys/metrics/history', 'read'],
  ['Cluster: Nodes', '/cluster?tab=nodes', 'add join remove raft peers leader step-down autopilot', 'sys/storage/raft/configuration', 'read'],
  ['Cluster: Snapshots and backup', '/cluster?tab=snapshots', 'take schedule backups bucket'],
  ['Restore a snapshot', '/cluster?tab=snapshots', 'backup cluster disaster recovery', 'sys/storage/raft/snapshot', 'read', 'update'],
  ['Cluster: Seal and unseal keys', '/cluster?tab=seal', 'auto-unseal kms'],
  ['Rekey: replace the key shares', '/cluster?tab=seal', 'rotate unseal recovery keys shamir threshold'],
  ['Generate a root token', '/cluster?tab=seal', 'generate-root new lost', 'sys/generate-root/attempt', 'read', 'sudo'],
  ['Rotate the encryption key', '/cluster?tab=seal', 'barrier keyring', 'sys/rotate', 'update', 'sudo'],
  ['Cluster: Metrics', '/cluster?tab=metrics', 'telemetry', 'sys/metrics', 'read'],
  ['Cluster: CORS', '/cluster?tab=browsers', 'origins headers', 'sys/config/cors', 'read', 'sudo'],
  ['Cluster: Version', '/cluster?tab=about', 'upgrade licences licenses'],
  ['Recover a deleted secret', '/recover', 'restore undelete undo destroyed snapshot'],
  ['Audit: Devices', '/audit?tab=devices', 'enable logging syslog'],
]

/** The tasks that the token may do in the current namespace. `menu` has the pages that it may open. */
export function useTasks(menu: NavEntry[], enabled: boolean) {
  const inRoot = useNamespace() === ''
  const { data, isLoading } = useQuery({ ...capabilities(tasks.flatMap(([, , , path]) => path ?? [])), enabled })
  const allowed = tasks.flatMap(([label, url, keywords, path, ...needs]) => {
    const [to = '', tab] = url.split('?tab=')
    const page = navEntries.find((entry) => entry.to === to)
    const may = path ? allows(data?.[path], ...needs) && (inRoot || !page?.rootOnly) : !page || menu.includes(page)
    return may ? [{ label, to, tab, keywords }] : []
  })
  return { allowed, isLoading }
}
