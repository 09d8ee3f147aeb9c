// Decides which records "Hide routine lookups" hides. If in doubt, a record shows.
import { browserHeader } from '../../api/browserId'
import type { AuditRecord } from './audit'
import { tokenHash } from './reads'

/** This browser's ID, and the session's token as lookup-self describes it. */
export interface Viewer {
  browser: string
  token: { entity_id: string; display_name: string; issue_time: string; policies: string[] }
}

/** Matches the given paths, which are separated by spaces, and everything below them. */
const below = (paths: string) => new RegExp(`^(${paths.trim().split(/\s+/).join('|')})(/|$)`)

const ldapReads = below('config role static-role library')

/** By mount type, the reads that return no secret and change nothing. They follow the API, so a new page needs no entry. */
const engineReads = new Map([
  [
    'system',
    below(`access audit auth config doctor experiments ha-status health host-info init internal key-status kubernetes kv/stale leader leases
      locked-users loggers metrics mounts namespaces plugins policies/acl policies/password(/[^/]+)?$ policy quotas remount/status replication
      rotate seal-backend-status seal-status seals version-history generate-root$ generate-root/attempt rekey(-recovery-key)?/(init|verify)
      storage/raft/(autopilot|cluster-ca|configuration|snapshot-auto|snapshot-load)`),
  ],
  ['identity', below('alias entity entity-alias group group-alias persona mfa oidc/(assignment|config|key|role|scope) oidc/provider(/[^/]+)?$')],
  ['database', below('config roles static-roles')],
  ['kubernetes', below('config roles')],
  ['ldap', ldapReads],
  ['openldap', ldapReads],
  ['pki', below('acme/mgmt ca ca_chain cert certs config issuer issuers key keys roles tidy-status')],
  ['ssh', below('config public_key roles')],
  ['totp', below('keys')],
  ['transit', below('cache-config config keys wrapping_key')],
])

const builtInMethods = ['approle', 'cert', 'github', 'jwt', 'kubernetes', 'ldap', 'oidc', 'token', 'userpass']
const methodReads = below('accounts certs config crls groups lookup-self map roles?(/[^/]+)?$ self users')

/** Lookups that the API takes as a POST. */
const postedLookups = below(`sys/capabilities-self sys/internal/ui/search sys/access/(explain|explain-self|dry-run) sys/leases/lookup
  auth/token/lookup-accessor identity/lookup`)

/** What every page of the UI, and every kv command, asks about its caller's own access. */
const accessChecks = below('sys/capabilities-self sys/internal/ui/(mounts|namespaces|usable)')

/** In KV version 1, these paths are secrets. There the log hashes numbers too, so a plain number identifies version 2. */
function isKvLookup({ type, response }: AuditRecord, path: string) {
  if (type !== 'response' || !/^(config$|metadata\/|subkeys\/)/.test(path)) return false

  const data = response?.data
  if (!data) return true // not found
  return typeof (path.startsWith('subkeys/') ? data.metadata?.version : data.max_versions) === 'number'
}

/** Whether a request succeeded, changed nothing and returned no secret. */
export function isLookup(record: AuditRecord) {
  const { request, response } = record
  const issuesSomething = request.wrap_ttl || response?.auth || response?.secret
  if (record.error || issuesSomething) return false

  if (request.operation === 'update') return postedLookups.test(request.path)

  const type = request.mount_type?.replace(/^ns_/, '') ?? ''
  const isMethod = request.path.startsWith('auth/')
  const isKv = type === 'kv' || type === 'generic'
  const isBuiltIn = isMethod ? builtInMethods.includes(type) : isKv || type === 'cubbyhole' || engineReads.has(type)
  if (!isBuiltIn) return false

  if (request.operation === 'list' || request.operation === 'scan') return true
  if (request.operation !== 'read') return false

  const path = request.path.slice(request.mount_point?.length)
  if (isMethod) return methodReads.test(path)
  if (isKv) return isKvLookup(record, path)
  return engineReads.get(type)?.test(path) ?? false
}

/** Whoever reads the log can copy the browser's ID, so the caller that the server authenticated must match too. */
function isCaller({ token }: Viewer, { auth }: AuditRecord) {
  if (!auth) return false
  if (token.entity_id || auth.entity_id) return auth.entity_id === token.entity_id

  // A token's hash would not do: it differs between devices, and a namespace may not see it.
  return (
    auth.token_issue_time === token.issue_time && (auth.display_name ?? '') === token.display_name && String(auth.token_policies) === String(token.policies)
  )
}

/** Removes the viewer's own lookups, and everybody's access checks. A request is judged by its response, if that is among the records. */
export function withoutBrowsing(records: AuditRecord[], viewer: Viewer | undefined) {
  if (!viewer) return records

  // The record of a public path has no caller, only the hash of the token that was sent.
  const ownHashes = new Set(records.filter((r) => isCaller(viewer, r)).flatMap((r) => tokenHash(r) ?? []))
  const isOwn = (r: AuditRecord) => (r.auth ? isCaller(viewer, r) : ownHashes.has(tokenHash(r) ?? ''))
  const isFromViewer = (r: AuditRecord) => r.request.headers?.[browserHeader]?.includes(viewer.browser) && isOwn(r)
  const isRoutine = (r: AuditRecord) => isFromViewer(r) || accessChecks.test(r.request.path)
  const isBrowsing = (r: AuditRecord) => isRoutine(r) && isLookup(r)

  const responses = new Map(records.filter((r) => r.type === 'response').map((r) => [r.request.id, r]))
  return records.filter((r) => !isBrowsing(responses.get(r.request.id) ?? r))
}
