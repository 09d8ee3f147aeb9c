import { queryOptions } from '@tanstack/react-query'
import { read } from '../../api/client'
import { now } from '../../api/clock'
import type { AuditPage, SysAuditDevice } from '../../api/generated'
import type { Mounts } from '../../api/queries'

interface Auth {
  client_token?: string
  display_name?: string
  policies?: string[]
  token_policies?: string[]
  entity_id?: string
  accessor?: string
  metadata?: Record<string, string>
  token_type?: string
  token_ttl?: number
  token_issue_time?: string
  policy_results?: { allowed: boolean }
}

/** A record of the audit log, the parts that are shown; docs/format/audit.md has them all. */
export interface AuditRecord {
  time: string
  type: 'request' | 'response'
  error?: string
  auth?: Auth
  request: {
    id: string
    operation: string
    path: string
    namespace?: { id: string; path?: string }
    mount_type?: string
    mount_point?: string
    remote_address?: string
    remote_port?: number
    caller_origin?: 'inside' | 'outside'
    snapshot_id?: string
    recover_source_path?: string
    data?: Record<string, unknown>
    headers?: Record<string, string[]>
    client_token?: string
    client_token_accessor?: string
    wrap_ttl?: number
  }
  response?: {
    data?: { [field: string]: unknown; metadata?: { version?: unknown } | null }
    auth?: Auth
    secret?: { lease_id: string }
    warnings?: string[]
    wrap_info?: { token?: string }
  }
}

export type Page = Omit<AuditPage, 'records'> & { records: AuditRecord[] }

export interface Filter {
  device: string
  from: string
  to: string
  type: string
  operation: string
  path: string
  exact?: boolean
  name: string
  request: string
  errors: boolean
}
export const noFilter: Filter = { device: '', from: '', to: '', type: 'response', operation: '', path: '', name: '', request: '', errors: false }

/** A path as the log has it, of one as the pages show it: those of versioned secrets have data/ after the mount. */
export function logged(path: string, secret: Mounts['secret'] = {}): string {
  const mount = Object.keys(secret)
    .filter((m) => secret[m]?.options?.version === '2' && path.startsWith(m))
    .sort((a, b) => b.length - a.length)[0]
  const rest = path.slice(mount?.length ?? 0)
  return !mount || !rest || /^(data|metadata|delete|undelete|destroy|subkeys|config)(\/|$)/.test(rest) ? path : `${mount}data/${rest}`
}

/** Values are seconds. */
export const periods = [
  { value: '900', label: 'Last 15 minutes' },
  { value: '3600', label: 'Last hour' },
  { value: '86400', label: 'Last day' },
  { value: '604800', label: 'Last week' },
  { value: '', label: 'All' },
]

export const since = (seconds: number) => new Date(now() - seconds * 1000).toISOString()

export const lacksDevice = (error: Error | null) => !!error?.message.includes('no file audit device')

const query = (f: Filter) => ({
  device: f.device || undefined,
  from: f.from || undefined,
  to: f.to || undefined,
  type: f.type || undefined,
  operation: f.operation || undefined,
  path_prefix: f.path || undefined,
  exact_path: f.exact || undefined,
  name: f.name || undefined,
  request_id: f.request || undefined,
  errors_only: f.errors || undefined,
})

interface SearchOptions {
  signal: AbortSignal
  namespace?: string
  /** Records in one response. */
  limit?: number
  /** The maximum number of requests. Each scans a few MiB of every node's log. */
  rounds?: number
  isEnough: (records: AuditRecord[]) => boolean
}

/** The records that match, the newest first, from `cursor` on: as many calls as it takes to have enough. */
export async function search(f: Filter, cursor: string, { signal, namespace, limit = 100, rounds = 8, isEnough }: SearchOptions): Promise<Page> {
  const all: Page = {
    device: '',
    node_id: '',
    records: [],
    next: cursor,
    scanned_bytes: 0,
    skipped_lines: 0,
    searched_nodes: [],
    missing_nodes: [],
    log_starts: [],
  }
  for (let i = 0; i < rounds; i++) {
    const { data } = await read('sys/internal/audit/search', { query: { ...query(f), limit, cursor: all.next || undefined }, namespace, signal })
    all.device = data.device
    all.node_id = data.node_id
    all.records.push(...(data.records as AuditRecord[])) // the document says nothing of them: they are lines of a file
    all.searched_nodes = data.searched_nodes
    all.missing_nodes = data.missing_nodes
    all.log_starts.push(...data.log_starts)
    all.next = data.next
    all.scanned_bytes += data.scanned_bytes
    all.skipped_lines += data.skipped_lines
    if (all.next === '' || isEnough(all.records)) break
  }
  return all
}

export type Device = SysAuditDevice
export const devices = queryOptions({
  queryKey: ['audit', 'devices'],
  queryFn: async ({ signal }) => Object.values((await read('sys/audit', { signal })).data),
})
