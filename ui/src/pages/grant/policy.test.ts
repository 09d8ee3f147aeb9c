import { expect, test } from 'vitest'
import { rules } from '../policies/rules'
import { findConflicts } from './conflicts'
import { grantRules, levelInName, newPolicyName, policyText } from './policy'

const target = (path: string, v2 = true) => ({ kv: { mount: 'kv/', v2 }, path })

test('the text stays the same, because it identifies existing grants', () => {
  expect(policyText(target('a/'), 'editor')).toBe(`# Created by "Give access": editor of "kv/a/"
path "kv/data/a/*" { capabilities = ["create", "read", "update", "patch", "delete"] }
path "kv/metadata/a/*" { capabilities = ["read", "list", "scan"] }
path "kv/subkeys/a/*" { capabilities = ["read"] }
path "kv/delete/a/*" { capabilities = ["update"] }
path "kv/undelete/a/*" { capabilities = ["update"] }
`)
  expect(grantRules(target('', false), 'viewer')).toMatchObject([{ path: 'kv/*', capabilities: ['read', 'list', 'scan'] }])
  expect(grantRules(target('a', false), 'editor')).toMatchObject([{ path: 'kv/a', capabilities: ['create', 'read', 'update'] }])
})

test.each(['a*', '+/', 'a/+', '{{identity.entity.name}}/', 'a${', 'a\nb'])('%j is refused', (path) => {
  expect(() => policyText(target(path), 'viewer')).toThrow()
})

test.each(['c++', 'a" {} path "b', 'a\\', '100% #ü'])('%j stays literal', (path) => {
  expect(rules(policyText(target(path, false), 'viewer'))?.map((rule) => rule.path)).toEqual([`kv/${path}`])
})

test('a name is readable, and cannot be predicted', () => {
  const name = newPolicyName('kv/My app/', 'viewer')
  expect(name).toMatch(/^viewer-kv-my-app-/)
  expect(name).not.toBe(newPolicyName('kv/My app/', 'viewer'))
  expect(levelInName(target('My app/'), name)).toBe('viewer')
  expect(levelInName(target('My/'), name)).toBeUndefined()
})

test.each([
  ['kv/data/*', 'update', /takes away update/],
  ['*', 'delete', /takes away delete/],
  ['kv/data/*', 'deny', /overrides the deny/],
  ['kv/data/+/admin', 'deny', /overrides the deny/],
  ['kv/data/a/+/b/*', 'deny', /overrides the deny/],
  ['kv/data/a/+/b', 'deny', /still applies/],
  ['/kv/data/a/*', 'deny', /still applies/],
  ['kv/data/a/b', 'update', /lacks read/],
  ['kv/data/a/*', 'update', /^$/],
  ['kv/data/*', 'list', /^$/],
  ['kv/data/ab/*', 'deny', /^$/],
  ['kv/data/+', 'deny', /^$/],
])('a viewer of a/ who holds %s with %s', (path, capability, want) => {
  expect(findConflicts(grantRules(target('a/'), 'viewer'), [{ policy: 'p', path, capabilities: [capability], more: false }]).join()).toMatch(want)
})
