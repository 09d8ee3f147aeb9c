import { expect, test } from 'vitest'
import { type Application, appsNamespace, isPattern, kubeName, type Source, validate } from './application'
import { cli, curl, roleCommand, runCommand, vaultAuthRole, vaultPolicy, vaultSecret } from './manifests'

const source: Source = { kv: { mount: 'secret/', v2: true }, path: 'a', keys: [], namespace: '' }
const app: Application = {
  namespace: 'shop',
  serviceAccount: 'web',
  role: 'r',
  mount: 'kubernetes',
  audience: '',
  name: 'a',
  address: 'https://v',
  vaultAuth: 'vault/platform',
}

test('shell quoting', () => {
  expect(cli({ ...source, path: 'a/b' })).toBe('vault kv get -mount=secret a/b')
  expect(cli({ ...source, path: ' db ' })).toBe(`vault kv get -mount=secret '/ db /.'`)
  expect(cli({ ...source, kv: { mount: 'se cret/', v2: true }, path: "it's; rm $X" })).toBe(`vault kv get -mount='se cret' 'it'\\''s; rm $X'`)
})

test('commands and manifests name the namespace', () => {
  const tenant = { ...source, namespace: 'team-a' }
  expect(cli({ ...tenant, path: '-a' })).toBe('vault kv get -namespace=team-a -mount=secret -- -a')
  expect(curl(tenant, 'https://v')).toContain(` -H 'X-Vault-Namespace: team-a' https://v/v1/secret/data/a`)
  expect(vaultSecret(tenant, app)).toContain("    address: 'https://v'\n    namespace: 'team-a'\n")
  for (const manifest of [vaultPolicy, vaultAuthRole]) expect(manifest(tenant, app)).toContain("  vaultAuthRef: 'platform'\n  namespace: 'team-a'\n")
})

test('vault run', () => {
  expect(runCommand({ ...source, keys: ['A', 'b_1'], namespace: 'team-a' })).toBe('vault run -namespace=team-a -env=secret/a -- ./your-app')
  expect(runCommand({ ...source, keys: ['a-b', 'a_b'] })).toContain(`-env='a_b_2=secret/a#a-b' \\\n  -env='a_b=secret/a#a_b'`)
  expect(runCommand({ ...source, path: 'a#b' })).toBeUndefined()
})

test('a token outlives its namespace by only a few hours', () => {
  expect(roleCommand(source, app)).toContain('token_max_ttl=4h')
  expect(vaultAuthRole(source, app)).toMatch(/\n {2}data:\n {4}token_max_ttl: 4h\n$/)
  expect(vaultAuthRole(source, { ...app, audience: 'a' })).toContain("    token_max_ttl: 4h\n    audience: 'a'\n")
})

test('names for Kubernetes', () => {
  expect(['Longhorn_R2', '<b>', '///', 'a._b'].map(kubeName)).toEqual(['longhorn-r2', 'b', 'secret', 'a-b'])
})

test('a role admits one service account', () => {
  expect(validate(app, true)).toEqual({})
  for (const name of ['*', 'a*', 'a,b', 'a b', 'A', ''])
    expect(Object.keys(validate({ ...app, namespace: name, serviceAccount: name }, true))).toEqual(['namespace', 'serviceAccount'])
})

test('paths that a policy cannot name', () => {
  const paths = ['a*', '+', 'a/+/b', '{{identity.entity.name}}', 'c++', 'a*b']
  expect(paths.filter((path) => isPattern({ ...source, path }))).toEqual(paths.slice(0, 4))
})

test('paths that the role apps covers', () => {
  const own = { ...source, path: 'apps/shop/eu/db' }
  expect(appsNamespace(own)).toBe('shop')
  for (const path of ['apps/shop', 'apps/Shop/db', 'my/apps/shop/db']) expect(appsNamespace({ ...own, path })).toBeUndefined()
  for (const change of [{ namespace: 'team' }, { kv: { mount: 'kv/', v2: true } }, { kv: { mount: 'secret/', v2: false } }])
    expect(appsNamespace({ ...own, ...change })).toBeUndefined()
})
