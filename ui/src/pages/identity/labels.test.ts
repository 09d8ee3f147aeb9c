import { expect, test } from 'vitest'
import { labelOf, withLabels } from './labels'

const name = 'entity_526e77e4'

test('a role ID never becomes a label', () => {
  expect(labelOf({ name, aliases: [{ name: 'role-id', mount_type: 'approle', mount_path: 'auth/approle/' }] })).toBe(name)
})

test('a recreated service account differs from the old one', () => {
  const aliases = [
    { name: 'uid', mount_type: 'kubernetes', mount_path: 'auth/k8s/', metadata: { service_account_namespace: 'shop', service_account_name: 'web' } },
  ]
  expect(withLabels(['2', '1'].map((id) => ({ id, name, aliases }))).map((e) => e.label)).toEqual(['shop/web (k8s) 1', 'shop/web (k8s) 2'])
})
