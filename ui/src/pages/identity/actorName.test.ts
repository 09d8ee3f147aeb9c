import { expect, test } from 'vitest'
import { actorName, type Login } from './actorName'

test.each<[Login, string]>([
  [{}, ''],
  [{ displayName: 'root' }, 'root'],
  [{ displayName: 'userpass-ada' }, 'ada (userpass)'],
  [{ displayName: 'userpass-eu-ada' }, 'userpass-eu-ada'],
  [{ displayName: 'userpass-eu-ada', metadata: { username: 'ada' } }, 'ada (userpass-eu)'],
  [{ displayName: 'eu-sso-mary-ann', path: 'auth/eu/sso/oidc/callback' }, 'mary-ann (eu/sso)'],
  [{ displayName: 'approle', path: 'auth/approle/login' }, 'approle'],
  [{ displayName: 'k8s-shop-web', metadata: { service_account_namespace: 'shop', service_account_name: 'web' } }, 'shop/web (k8s)'],
])('without the list of auth methods, %j is "%s"', (login, name) => {
  expect(actorName(login)).toBe(name)
})

test('a mount splits a display name, unless two mounts match', () => {
  const type = 'userpass'
  expect(actorName({ displayName: 'eu-staff-ada' }, { 'eu/staff/': { type } })).toBe('ada (eu/staff)')
  expect(actorName({ displayName: 'eu-staff-ada' }, { 'eu-staff/': { type }, 'eu/': { type } })).toBe('eu-staff-ada')
})

test('chosen names and metadata do not pass for a person', () => {
  expect(actorName({ displayName: 'token-userpass-ada', metadata: { username: 'ada' } })).toBe('token-userpass-ada')
  expect(actorName({ displayName: 'token', metadata: { role_name: 'ada' } })).toBe('token')
  expect(actorName({ displayName: 'apps-ada', metadata: { username: 'ada', role_name: 'ci' } })).toBe('ci (apps-ada)')
})
