import { expect, test } from 'vitest'
import type { Mounts } from '../../api/queries'
import { kvHints } from './kvPaths'
import { rules } from './rules'

const mounts = {
  'secret/': { type: 'kv', options: { version: '2' } },
  'team/kv/': { type: 'kv', options: { version: '2' } },
  'old/': { type: 'kv', options: { version: '1' } },
} as unknown as Mounts['secret']

const meant = (path: string, capability = 'read') => kvHints(`path "${path}" { capabilities = ["${capability}"] }`, mounts)[0]?.meant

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

const rule = (path: string, ...capabilities: string[]) => `path "${path}" { capabilities = ${JSON.stringify(capabilities)} }\n`

/** The rules after the first fix, which must leave no hint. */
function fixed(text: string) {
  const result = kvHints(text, mounts)[0]?.fix?.apply(text) ?? ''
  expect(kvHints(result, mounts)).toEqual([])
  return rules(result)?.map(({ path, capabilities }) => `${path} ${capabilities}`)
}

test.each([
  ['secret/data/billing/*', 'secret/metadata/billing/*'],
  ['/secret/data/+/db/*', 'secret/metadata/+/db/*'],
  ['secret/data*', 'secret/metadata/*'],
  ['team/kv/data/*', 'team/kv/metadata/*'],
  ['team/+/data/a/', 'team/+/metadata/a/'],
  ['+/data/{{identity.entity.name}}/*', '+/metadata/{{identity.entity.name}}/*'],
])('listing %s needs %s', (path, metadata) => {
  expect(fixed(rule(path, 'read', 'list', 'scan'))).toEqual([`${path} read,list,scan`, `${metadata} list,scan`])
})

const lists = rule('secret/data/a/*', 'list')

test('the fix keeps what the policy allows on metadata', () => {
  expect(fixed(lists + rule('secret/metadata/a/*', 'read'))?.slice(1)).toEqual(['secret/metadata/a/* read,list'])
  expect(fixed(lists + rule('secret/*', 'list') + rule('secret/metadata/*', 'read'))?.at(-1)).toBe('secret/metadata/a/* read,list')
  expect(fixed(lists + rule('secret/metadata/a/+', 'list'))?.at(-1)).toBe('secret/metadata/a/* list')
})

test('no fix overrides a deny or a restriction', () => {
  for (const wider of [
    rule('secret/metadata/*', 'deny'),
    rule('secret/metadata/+/private/*', 'deny'),
    'path "secret/*" { capabilities = ["read"] min_wrapping_ttl = "1m" }',
  ])
    expect(kvHints(lists + wider, mounts).map((hint) => hint.fix)).toEqual([undefined])
})

test('listing that works gets no hint', () => {
  for (const text of [lists + rule('secret/+/a/*', 'list'), rule('secret/*', 'list'), rule('old/data/*', 'list'), rule('+/roles/*', 'list')])
    expect(kvHints(text, mounts), text).toEqual([])
})
