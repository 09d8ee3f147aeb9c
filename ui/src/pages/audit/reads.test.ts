import { expect, test } from 'vitest'
import type { AuditRecord } from './audit'
import { readersOf, rolesOf } from './reads'

const target = { namespace: 'org/team/', path: 'kv/data/pay' }
const hash = (text: string) => `hmac-sha256:${text}`

const read = (request: Partial<AuditRecord['request']> = {}, rest: Partial<AuditRecord> = {}): AuditRecord => ({
  time: '2026-01-01T00:00:00Z',
  type: 'response',
  auth: { display_name: 'token' },
  request: {
    id: crypto.randomUUID(),
    operation: 'read',
    path: target.path,
    namespace: { id: 'n', path: target.namespace },
    client_token: hash('a'),
    ...request,
  },
  response: { data: { data: { a: hash('b') } } },
  ...rest,
})
const kinds = (...records: AuditRecord[]) => readersOf(records, target).map((reader) => reader.reads.map((r) => r.kind))

test.each([
  ['a request', read({}, { type: 'request' })],
  ['an error', read({}, { error: 'permission denied' })],
  ['a missing secret', read({}, { response: {} })],
  ['a deleted version', read({}, { response: { data: { data: null, metadata: { version: 1 } } } })],
  ['help', read({ data: { help: hash('1') } }, { response: { data: { http_status_code: 200 } } })],
  ['a write', read({ operation: 'update' })],
  ['another namespace', read({ namespace: { id: 'root' } })],
  ['a recovery in place', read({ operation: 'recover', recover_source_path: target.path })],
  ['a dry run', read({ operation: 'recover', path: 'kv/data/b', recover_source_path: target.path, data: { dry_run: true } })],
  ['a copy of another secret', read({ operation: 'recover', path: 'old/kv/data/b', recover_source_path: 'old/kv/data/pay' })],
])('%s is not a read', (_, record) => expect(kinds(record)).toEqual([]))

test('a repeated record counts once', () => expect(kinds(read({ id: '1' }), read({ id: '1' }))).toEqual([['read']]))

test('a parameter named help does not conceal a read', () => expect(kinds(read({ data: { help: hash('0') } }))).toEqual([['read']]))

test('reads and copies from a snapshot count', () => {
  const copy = read({ operation: 'recover', path: 'kv/data/b', recover_source_path: 'team/kv/data/pay' })
  expect(kinds(read({ snapshot_id: 's' }), copy)).toEqual([['from a snapshot', 'copied from a snapshot']])
})

test('a person is one reader, with the latest time', () => {
  const first = read({}, { auth: { entity_id: 'e', display_name: 'ldap-ada' } })
  const last = read({ client_token: hash('b') }, { auth: { entity_id: 'e', display_name: 'userpass-ada' }, time: '2026-01-01T00:00:00.5Z' })
  expect(readersOf([first, last], target).map((reader) => reader.last.record)).toEqual([last])
})

test('namesakes, unnamed tokens and the roles of one entity stay apart', () => {
  const namesakes = ['1', '2'].map((entity_id) => read({}, { auth: { entity_id, display_name: 'userpass-ada' } }))
  const tokens = ['1', '2'].map((token) => read({ client_token: hash(token) }))
  const roles = ['1', '2'].map((role_name) => read({}, { auth: { entity_id: 'e', display_name: 'approle', metadata: { role_name } } }))
  expect(kinds(...namesakes, ...tokens, ...roles)).toHaveLength(6)
})

test('an unwrap counts if it is of this secret, and by somebody else', () => {
  const wrap = (token: string) => read({}, { response: { wrap_info: { token } } })
  const unwrap = (token: string, caller: string) => read({ operation: 'update', path: 'sys/wrapping/unwrap', data: { token }, client_token: hash(caller) })

  expect(kinds(wrap(hash('w')), unwrap(hash('w'), 'b'))).toEqual([['unwrapped'], ['wrapped']])
  expect(kinds(wrap(hash('w')), unwrap(hash('w'), 'a'))).toEqual([['wrapped']])
  expect(kinds(wrap(hash('w')), unwrap(hash('x'), 'b'))).toEqual([['wrapped']])
  expect(kinds(wrap('redacted'), unwrap('redacted', 'b'))).toEqual([['wrapped']])
})

const readBy = (display_name: string, metadata = {}) => read({}, { auth: { entity_id: 'e', display_name, metadata } })

test('a named token is not counted as its creator', () => {
  expect(kinds(readBy('userpass-ada'), readBy('token-ci'), readBy('token-ci'))).toEqual([['read'], ['read', 'read']])
})

test('a login names a person, even if an unnamed token read last', () => {
  const login = readBy('userpass-ada')
  expect(readersOf([readBy('token'), login, readBy('token')], target).map((reader) => reader.caller)).toEqual([login])
})

test('a reader has the roles of its logins, but not of created tokens', () => {
  const records = [readBy('jwt-repo', { role: 'test' }), readBy('jwt-repo', { role: 'deploy' }), readBy('token', { role: 'chosen' })]
  expect(readersOf(records, target).map(rolesOf)).toEqual([['deploy', 'test']])
})
