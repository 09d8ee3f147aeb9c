import { expect, test } from 'vitest'
import type { Mounts } from '../../api/queries'
import { misplacedRules } from './kvPaths'

const mounts = {
  'secret/': { type: 'kv', options: { version: '2' } },
  'old/': { type: 'kv', options: { version: '1' } },
} as unknown as Mounts['secret']

const meant = (path: string, capability = 'read') => misplacedRules(`path "${path}" { capabilities = ["${capability}"] }`, mounts)[0]?.meant

test('a path without data/ or metadata/ gets a suggestion', () => {
  expect(meant('secret/longhorn-r2')).toBe('secret/data/longhorn-r2')
  expect(meant('secret/database/*', 'deny')).toBe('secret/data/database/*')
  expect(meant('secret/app*')).toBe('secret/data/app*')
  expect(meant('secret/teams/*', 'list')).toBe('secret/metadata/teams/*')
})

test('paths that can match get none', () => {
  for (const path of ['secret/*', 'secret/', 'secret/d*', 'secret/+/app', 'secret/data/app', 'secret/config', 'old/app', 'secrets/app'])
    expect(meant(path), path).toBeUndefined()
})
