import { expect, test } from 'vitest'
import type { Grant } from '../../api/generated'
import { levelOf, limitsOf } from './levels'
import { type ActionGrant, type Directory, principalsOf } from './principals'

const rules = [{ path: 'kv/*', capabilities: ['read'], policy: 'reader' }]
const grant = (kind: Grant['kind'], name: string, path: string, more?: Partial<ActionGrant>): ActionGrant => ({
  kind,
  name,
  path,
  rules,
  action: 'read',
  ...more,
})

const methods = { 'staff/': { type: 'userpass' }, 'ci/': { type: 'approle' }, 'k3s/': { type: 'kubernetes' }, 'approle/': { type: 'jwt' } }
const directory: Directory = { namespace: '', methods: { '': methods }, entities: [], internalGroups: ['identity/group/id/1'] }
const rows = (...grants: ActionGrant[]) => principalsOf(grants, directory).principals.map((row) => `${row.kind} ${row.holder.name} ${row.grants.length}`)

test('a person has one row, apart from a namesake and the tokens that she created', () => {
  expect(
    rows(
      grant('role', 'ada', 'auth/staff/users/ada', { entity: 'Ada' }),
      grant('entity', 'Ada', 'identity/entity/id/1'),
      grant('token', 'staff-ada', 'auth/staff/login/ada', { entity: 'Ada', accessor: '1' }),
      grant('token', 'token-backup', 'auth/token/create', { entity: 'Ada', accessor: '2' }),
      grant('entity', 'Ada', 'identity/entity/id/2', { namespace: 'team/' }),
    ),
  ).toEqual(['person ada 3', 'entity Ada 1', 'token token-backup 1'])
})

test('a user named config has one row', () => {
  const user = grant('role', 'config', 'auth/staff/users/config', { entity: 'Con' })
  expect(rows(user, grant('token', 'staff-config', 'auth/staff/login/config', { entity: 'Con' }))).toEqual(['person config 2'])
})

test('an entity without a login is neither a person nor an application', () => {
  const entities = [{ id: '1', name: 'billing', label: 'billing' }]
  const { principals } = principalsOf([grant('entity', 'billing', 'identity/entity/id/1')], { ...directory, entities })
  expect(principals.map((row) => row.kind)).toEqual(['entity'])
})

test('only policies and groups with known members have no row', () => {
  const groups = [grant('group', 'internal', 'identity/group/id/1'), grant('group', 'other', 'identity/group/id/2')]
  expect(rows(grant('policy', 'reader', 'sys/policies/acl/reader'), ...groups)).toEqual(['group other 1'])
})

test('tokens without a name do not add up their access', () => {
  const token = (accessor: string, action: string) => grant('token', 'token', 'auth/token/create', { accessor, action })
  expect(rows(token('1', 'read'), token('2', 'update'))).toEqual(['token token 1', 'token token 1'])
})

test('the type of a mount makes an application, and roles that share an entity stay apart', () => {
  const role = (name: string) => grant('role', name, `auth/ci/role/${name}`, { entity: 'shared' })
  const token = grant('token', 'ci', 'auth/ci/login', { entity: 'shared' })
  expect(rows(role('a'), token, grant('role', 'sso', 'auth/approle/role/sso'))).toEqual(['application a 2', 'role sso 1'])
  expect(rows(role('a'), role('b'), token)).toEqual(['application a 1', 'application b 1', 'application ci 1'])
})

test('a pod’s token joins a role only if that admits it and has its rules', () => {
  const role = grant('role', 'shop', 'auth/k3s/role/shop', { subjects: ['*/web'] })
  const token = (name: string, more?: Partial<ActionGrant>) => grant('token', name, 'auth/k3s/login', { entity: name, ...more })
  expect(rows(role, token('k3s-shop-web'))).toEqual(['application shop 2'])
  expect(rows(role, token('k3s-shop-cron'))).toHaveLength(2)
  expect(rows(role, token('k3s-shop-web', { action: 'update' }))).toHaveLength(2)
})

test.each([
  ['read', { level: 'Viewer' }],
  ['read,update,patch,delete', { level: 'Editor' }],
  ['read,update,destroy a version', { level: 'Editor', extra: 'Can also destroy a version' }],
  ['read,patch', { level: 'Custom', extra: 'Can read and patch' }],
  ['update', { level: 'Write only', extra: 'Can update' }],
  ['delete', { level: 'Custom', extra: 'Can delete' }],
])('the level of %s', (actions, level) => {
  expect(levelOf(actions.split(',').map((action) => grant('entity', 'a', 'a', { action })))).toEqual(level)
})

test.each([
  ['root', ['root'], 'Administrator'],
  ['nearly-all', ['read', 'update', 'sudo'], 'Editor'],
])('the level of the policy %s on every path', (policy, capabilities, level) => {
  const grants = ['read', 'update'].map((action) => grant('entity', 'a', 'a', { action, rules: [{ path: '*', capabilities, policy }] }))
  expect(levelOf(grants).level).toBe(level)
})

test('a limit is shown unless another grant lifts it', () => {
  const read = grant('entity', 'a', 'a')
  const update = { ...read, action: 'update' }
  const restricted: ActionGrant = { ...update, restrictions: ['parameters'] }
  expect(limitsOf([read, restricted], false)).toEqual(['Update: only with certain parameters'])
  expect(limitsOf([read, restricted, update], false)).toEqual([])
  expect(limitsOf([read, { ...update, kind: 'token' }], false)).toEqual(['Update: through an open session'])
})
