// Turns audit records into the readers of one secret.
import { isCreatedToken, isNamedToken } from '../identity/actorName'
import type { AuditRecord } from './audit'

/** A secret's API path, and its namespace as records have it: "team/", or "" for the root. */
export interface Target {
  namespace: string
  path: string
}

export type ReadKind = 'read' | 'wrapped' | 'unwrapped' | 'from a snapshot' | 'copied from a snapshot'

export interface Read {
  kind: ReadKind
  record: AuditRecord
}

export interface Reader {
  id: string
  /** The record that names the reader. A login's is preferred, because it still has a name after the entity is deleted. */
  caller: AuditRecord
  last: Read
  /** Newest first. */
  reads: Read[]
}

/** A namespace sees "redacted" in place of the hashes of its parents' tokens, and of those that unwrap. */
const hashOf = (value: unknown) => (typeof value === 'string' && value.startsWith('hmac-') ? value.split(':')[1] : undefined)

export const tokenHash = ({ request }: AuditRecord) => hashOf(request.client_token ?? request.data?.token)

/** The record of a missing or deleted secret has no error. It only lacks the value. */
export function foundNothing({ response }: AuditRecord) {
  if (response?.wrap_info) return false
  if (!response?.data) return true
  return response.data.data === null && typeof response.data.metadata?.version === 'number'
}

/** The source of a recovery may start with the end of its namespace's path. */
function isCopyOf({ namespace, path }: Target, { request }: AuditRecord) {
  if (request.data?.dry_run === true) return false

  const source = request.recover_source_path ?? ''
  return request.path !== path && source.endsWith(path) && `/${namespace}${path}`.endsWith(`/${source}`)
}

function kindOf(record: AuditRecord, target: Target): ReadKind | undefined {
  const { request, response } = record
  if ((request.namespace?.path ?? '') !== target.namespace) return undefined
  if (request.operation === 'recover' && isCopyOf(target, record)) return 'copied from a snapshot'
  if (request.operation !== 'read' || request.path !== target.path) return undefined

  const isHelp = request.data?.help !== undefined && typeof response?.data?.http_status_code === 'number'
  if (isHelp || foundNothing(record)) return undefined

  if (response?.wrap_info) return 'wrapped'
  return request.snapshot_id ? 'from a snapshot' : 'read'
}

/** A created token's metadata proves nothing. */
const loginMetadata = ({ auth }: AuditRecord) => (isCreatedToken(auth?.display_name) ? undefined : auth?.metadata)

/** The roles that a reader logged in with. AppRole records role_name, and Kubernetes and JWT record role. */
export function rolesOf({ reads }: Reader) {
  const roles = reads.map((read) => loginMetadata(read.record)).flatMap((metadata) => metadata?.role_name ?? metadata?.role ?? [])
  return [...new Set(roles)].sort()
}

/** Names are not unique, so a reader is an entity, or else one token. AppRole roles and named tokens stay apart even if they share an entity. */
function readerId(record: AuditRecord) {
  const { auth } = record
  if (auth?.entity_id) {
    const role = loginMetadata(record)?.role_name
    const isApplication = role || isNamedToken(auth.display_name)
    return JSON.stringify(isApplication ? [auth.entity_id, auth.display_name, role] : [auth.entity_id])
  }

  return tokenHash(record) ?? JSON.stringify([auth?.display_name, auth?.token_issue_time, auth?.token_ttl, auth?.policies, auth?.metadata])
}

/** Follows each wrapped read, through any rewraps, to whoever unwrapped it. Unwrapping one's own read is not a second read. */
function unwrapsOf(reads: Read[], records: AuditRecord[]): Read[] {
  const uses = new Map<string | undefined, AuditRecord>()
  for (const record of records) {
    const usesToken = /^(sys\/wrapping\/(un|re)wrap|cubbyhole\/response)$/.test(record.request.path)
    if (!usesToken || foundNothing(record)) continue
    uses.set(hashOf(record.request.data?.token), record)
    uses.set(tokenHash(record), record)
  }
  uses.delete(undefined)

  return reads.flatMap(({ record }) => {
    let last: AuditRecord | undefined = record
    while (last?.response?.wrap_info) last = uses.get(hashOf(last.response.wrap_info.token))

    if (!last || readerId(last) === readerId(record)) return []
    return [{ kind: 'unwrapped', record: last }]
  })
}

/** The responses without an error, each once. */
export function successes(records: AuditRecord[]) {
  const responses = records.filter((r) => r.type === 'response' && !r.error)
  return [...new Map(responses.map((r) => [r.request.id, r])).values()]
}

/** The readers of a secret, the latest first. */
export function readersOf(records: AuditRecord[], target: Target): Reader[] {
  const succeeded = successes(records)
  const direct = succeeded.flatMap((record) => {
    const kind = kindOf(record, target)
    return kind ? [{ kind, record }] : []
  })
  const reads = [...unwrapsOf(direct, succeeded), ...direct].sort((a, b) => Date.parse(b.record.time) - Date.parse(a.record.time))

  const readers = new Map<string, Reader>()
  for (const read of reads) {
    const id = readerId(read.record)
    const reader = readers.get(id) ?? { id, caller: read.record, last: read, reads: [] }
    if (isCreatedToken(reader.caller.auth?.display_name)) reader.caller = read.record
    reader.reads.push(read)
    readers.set(id, reader)
  }
  return [...readers.values()]
}
