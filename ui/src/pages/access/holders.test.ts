import { expect, test } from 'vitest'
import { userMount } from './holders'

test.each([
  ['auth/eu/staff/users/', 'ada', 'eu/staff'],
  ['auth/github/map/users/', 'ada', 'github'],
  ['auth/github/map/users/', 'default', undefined],
  ['auth/ldap/groups/', 'users/ada', undefined],
  ['auth/eu/users/', 'config', undefined],
  ['auth/users/role/', 'ada', undefined],
])('%s%s is a user of %s', (prefix, name, mount) => {
  expect(userMount({ kind: 'role', name, path: prefix + name }, {})).toBe(mount)
})

test('only a mount’s own config applies to everyone', () => {
  const mountOf = (path: string) => userMount({ kind: 'role', name: 'config', path }, { 'staff/': { type: 'userpass' }, 'eu/users/': { type: 'ldap' } })
  expect(['auth/staff/users/config', 'auth/eu/users/users/config', 'auth/eu/users/config'].map(mountOf)).toEqual(['staff', 'eu/users', undefined])
})
