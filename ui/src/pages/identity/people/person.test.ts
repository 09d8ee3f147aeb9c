import { expect, test } from 'vitest'
import type { MfaapiEnforcementInfo as Rule } from '../../../api/generated'
import type { Identity } from '../../../api/session'
import type { Entity } from '../identity'
import { hasOnlyPasswords, hasPassword, isPerson, isSelf, ownsToken, withoutAlias } from './person'
import { appliesTo, dependsOnGroups, isOwnRule } from './rules'

const login = { name: 'Ada', mount_accessor: 'accessor', mount_path: 'auth/staff/', mount_type: 'userpass' }
const entity = { id: 'id', merged_entity_ids: ['merged'], group_ids: ['group'] } as Entity
const ada = { label: 'ada', logins: [login], entity }
const rule = (fields: Partial<Rule>) =>
  ({ name: 'person-id', auth_method_accessors: [], auth_method_types: [], identity_group_ids: [], identity_entity_ids: [], ...fields }) as Rule

test('an application is not a person', () => {
  const role = { ...login, mount_type: 'approle' }
  expect([[role], [role, login]].map(isPerson)).toEqual([false, true])
})

test.each(['ada/', 'ada ', '..', '\u212aim'])('the alias %s does not name a user', (name) => {
  expect(hasPassword({ ...login, name })).toBe(false)
})

test('deleting users removes only a person who has no other login', () => {
  const disabled = { ...login, mount_path: '', mount_type: '' }
  expect(hasOnlyPasswords([login, disabled])).toBe(true)
  expect(hasOnlyPasswords([login, { ...login, mount_type: 'ldap' }])).toBe(false)
  expect(hasOnlyPasswords([login, { ...login, name: 'ada/' }])).toBe(false)
  expect(hasOnlyPasswords([disabled])).toBe(false)
})

test('a token belongs to a person by entity or login', () => {
  expect(ownsToken(ada, { entity_id: 'merged', path: 'auth/token/create' })).toBe(true)
  expect(ownsToken(ada, { entity_id: '', path: 'auth/staff/login/ada' })).toBe(true)
  expect(ownsToken(ada, { entity_id: 'former', path: 'auth/staff/login/ADA' })).toBe(true)
  expect(ownsToken({ ...ada, entity: undefined }, { entity_id: '', path: 'auth/staff/login/adam' })).toBe(false)
})

test('a namesake in another namespace is somebody else', () => {
  const who = { entity: 'other', path: 'auth/staff/login/ada', home: '' } as Identity
  expect([isSelf(ada, who, ''), isSelf(ada, who, 'team')]).toEqual([true, false])
})

test('users match aliases by mount, ignoring case', () => {
  const elsewhere = { ...login, mount_path: 'auth/other/' }
  expect(withoutAlias([{ ...login, name: 'ada' }, elsewhere], [login])).toEqual([elsewhere])
})

test('an enforcement applies through any of its lists', () => {
  const lists = { auth_method_accessors: 'accessor', auth_method_types: 'userpass', identity_group_ids: 'group', identity_entity_ids: 'merged' }
  for (const [field, value] of Object.entries(lists)) {
    expect(appliesTo(rule({ [field]: [value] }), login, entity)).toBe(true)
    expect(appliesTo(rule({ [field]: ['other'] }), login, entity)).toBe(false)
  }
})

test('a group’s enforcement may apply to a login that brings its groups', () => {
  const rules = [rule({ identity_group_ids: ['external'] })]
  expect([login, { ...login, mount_type: 'ldap' }].map((each) => dependsOnGroups(each, rules))).toEqual([false, true])
})

test('only the unchanged rule of a person is deleted with them', () => {
  const changes = [{}, { name: 'admins' }, { identity_entity_ids: ['id', 'other'] }, { identity_group_ids: ['group'] }]
  expect(changes.map((change) => isOwnRule(rule({ identity_entity_ids: ['id'], ...change }), entity))).toEqual([true, false, false, false])
})
