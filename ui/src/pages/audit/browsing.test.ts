import { expect, test } from 'vitest'
import type { AuditRecord } from './audit'
import { isLookup, type Viewer, withoutBrowsing } from './browsing'

const viewer: Viewer = { browser: 'ui-1', token: { entity_id: '', display_name: 'token', issue_time: '1970-01-01T00:01:00Z', policies: ['admin'] } }
const auth = { display_name: 'token', token_issue_time: '1970-01-01T00:01:00Z', token_policies: ['admin'] }

/** The viewer's request, such as "read kv/a". Each mount is named after its type. */
function record(line: string, rest: Partial<AuditRecord> = {}): AuditRecord {
  const [operation = '', path = ''] = line.split(' ')
  const [mount_point, type] = /^(?:auth\/)?([^/]+)\//.exec(path) ?? []
  const request = { id: '1', operation, path, mount_point, mount_type: type === 'sys' ? 'system' : type, headers: { 'correlation-id': ['ui-1'] } }
  return { time: '', type: 'response', auth, request, response: { data: { max_versions: 'hmac-sha256:0' } }, ...rest }
}

test.each(['list kv/a/', 'read sys/policies/acl/a', 'read pki/issuer/a', 'read auth/approle/role/a', 'update sys/capabilities-self'])('%s is hidden', (line) =>
  expect(withoutBrowsing([record(line)], viewer)).toEqual([]),
)

test.each([
  'read kv/data/a',
  'read kv/metadata/of-version-1',
  'read kv/subkeys/of-version-1',
  'read kv/config',
  'read cubbyhole/config',
  'read database/creds/a',
  'read database/static-creds/a',
  'read ldap/static-cred/a',
  'read totp/code/a',
  'read transit/export/encryption-key/a',
  'read transit/backup/a',
  'read pki/crl/rotate',
  'read identity/oidc/client/a',
  'read identity/oidc/token/a',
  'read identity/oidc/provider/a/authorize',
  'read auth/approle/role/a/role-id',
  'read sys/policies/password/a/generate',
  'read sys/rekey/backup',
  'read sys/storage/raft/snapshot',
  'read plugin/config',
  'read auth/plugin/config',
  'list plugin/a',
  'update sys/wrapping/unwrap',
  'update sys/policies/acl/a',
  'delete sys/policies/acl/a',
  'create pki/roles/a',
])('%s always shows', (line) => expect(isLookup(record(line))).toBe(false))

test.each<[string, Partial<AuditRecord>]>([
  ['an error', { error: 'permission denied' }],
  ['a lease', { response: { secret: { lease_id: 'a' } } }],
  ['no token', { auth: undefined }],
  ['an entity', { auth: { ...auth, entity_id: 'e' } }],
  ['a later token', { auth: { ...auth, token_issue_time: '1970-01-01T00:01:01Z' } }],
  ['another name', { auth: { ...auth, display_name: 'root' } }],
  ['other policies', { auth: { ...auth, token_policies: ['default'] } }],
])('a lookup with %s shows', (_, change) => expect(withoutBrowsing([record('read sys/mounts', change)], viewer)).toHaveLength(1))

test('another client with the same token shows', () => expect(withoutBrowsing([record('read sys/mounts')], { ...viewer, browser: 'ui-2' })).toHaveLength(1))

test('a request for metadata is hidden only with its response', () => {
  const request = record('read kv/metadata/a', { type: 'request', response: undefined })
  const response = record('read kv/metadata/a', { response: { data: { max_versions: 0 } } })
  expect(withoutBrowsing([response, request], viewer)).toEqual([])
  expect(withoutBrowsing([request], viewer)).toEqual([request])
})

test('a lookup of a public path is hidden only with the token of the viewer', () => {
  const withToken = (id: string, hash: string, r: AuditRecord) => ({ ...r, request: { ...r.request, id, client_token: `hmac-sha256:${hash}` } })
  const unchecked = record('list pki/issuers', { auth: undefined })
  const foreign = withToken('3', 'b', unchecked)
  expect(withoutBrowsing([withToken('1', 'a', record('read sys/mounts')), withToken('2', 'a', unchecked), foreign], viewer)).toEqual([foreign])
})

test.each(['update sys/capabilities-self', 'read sys/internal/ui/mounts/kv/a'])('%s by a colleague is hidden unless it fails', (line) => {
  const check = record(line, { auth: { entity_id: 'colleague' } })
  expect(withoutBrowsing([check], viewer)).toEqual([])
  expect(withoutBrowsing([{ ...check, error: 'permission denied' }], viewer)).toHaveLength(1)
})
