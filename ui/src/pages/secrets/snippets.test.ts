import { expect, test } from 'vitest'
import { cli, curl, kubeName, manifest } from './snippets'

test('shell quoting', () => {
  expect(cli({ mount: 'secret/', v2: true }, 'a/b', '')).toBe('vault kv get -mount=secret a/b')
  expect(cli({ mount: 'se cret/', v2: true }, "it's; rm $X", '')).toBe(`vault kv get -mount='se cret' 'it'\\''s; rm $X'`)
})

test('snippets name the namespace', () => {
  const kv = { mount: 'secret/', v2: true }
  expect(cli(kv, '-a', 'team-a/dev')).toBe('vault kv get -namespace=team-a/dev -mount=secret -- -a')
  expect(curl('https://v', 'secret/data/a', 'team-a')).toContain(` -H 'X-Vault-Namespace: team-a' https://v/v1/secret/data/a`)
  expect(manifest(kv, 'a', [], { name: 'a', namespace: 'k8s', role: 'r', address: 'https://v', vaultNamespace: 'team-a' })).toContain(
    "    address: https://v\n    namespace: 'team-a'\n",
  )
})

test('names for Kubernetes', () => {
  expect(kubeName('Longhorn_R2')).toBe('longhorn-r2')
  expect(kubeName('<b>')).toBe('b')
  expect(kubeName('///')).toBe('secret')
})

test('the manifest of the guide', () => {
  const text = manifest({ mount: 'secret/', v2: true }, 'longhorn-r2', ['AWS_ENDPOINTS', 'my-key', "o'k"], {
    name: 'r2',
    namespace: 'longhorn-system',
    role: 'longhorn-role',
    address: 'http://vault.vault:8200',
    vaultNamespace: '',
  })
  expect(text).toContain(`      stringData:
        AWS_ENDPOINTS: '{{ .AWS_ENDPOINTS }}'
        my-key: '{{ index . "my-key" }}'
        o_k: '{{ index . "o''k" }}'
  source:
    kv:
      path: 'secret/longhorn-r2'
      version: '2'
`)
})
