import { expect, test } from 'vitest'
import { rules } from '../policies/rules'
import { findConflicts, parseHeldRules } from './conflicts'
import { grantRules, isPolicyFor, levelInName, newPolicyName, policyText } from './policy'

const target = (path: string, v2 = true) => ({ kv: { mount: 'kv/', v2 }, path })

test('the text stays the same, because it identifies existing grants', () => {
  expect(policyText(target('a/'), 'editor')).toBe(`# Created by "Give access": editor of "kv/a/"
path "kv/data/a/*" { capabilities = ["create", "read", "update", "patch", "delete"] }
path "kv/metadata/a/*" { capabilities = ["read", "list"] }
path "kv/subkeys/a/*" { capabilities = ["read"] }
path "kv/delete/a/*" { capabilities = ["update"] }
path "kv/undelete/a/*" { capabilities = ["update"] }
`)
  expect(grantRules(target('', false), 'viewer')).toMatchObject([{ path: 'kv/*', capabilities: ['read', 'list'] }])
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
  ['kv/metadata/a', 'read', /lacks list/],
  ['kv/metadata/+', 'deny', /overrides the deny/],
  ['kv/data/a/*', 'update', /^$/],
  ['kv/data/*', 'list', /^$/],
  ['kv/data/ab/*', 'deny', /^$/],
  ['kv/data/+', 'deny', /^$/],
])('a viewer of a/ who holds %s with %s', (path, capability, want) => {
  expect(findConflicts(grantRules(target('a/'), 'viewer'), [{ policy: 'p', path, capabilities: [capability], restricted: false }]).join()).toMatch(want)
})

const conflictsWith = (path: string, text: string) => findConflicts(grantRules(target(path), 'viewer'), parseHeldRules('p', text) ?? []).join()

test('a secret takes the listing from a folder of the same name', () => {
  expect(conflictsWith('a', policyText(target('a/'), 'editor'))).toMatch(/takes away list on kv.metadata.a\.$/)
})

test('event types are not a restriction', () => {
  expect(conflictsWith('a/', 'path "*" { capabilities = ["read"] subscribe_event_types = ["*"] }')).toBe('')
  expect(conflictsWith('a/', 'path "*" { capabilities = ["read"] min_wrapping_ttl = "1m" }')).toMatch(/lifts the restrictions/)
})

test('a legacy rule is not taken for an empty one', () => {
  expect(parseHeldRules('p', 'path "kv/*" { policy = "deny" }')).toBeUndefined()
})

test('a grant is still found after an edit, or an upgrade of its engine', () => {
  const text = policyText(target('a/'), 'viewer')
  expect(isPolicyFor(target('a/'), 'viewer', text.replaceAll('a/a/*', 'a/*').replace('s/a/*', 's/*'))).toBe(true)
  expect(isPolicyFor(target(''), 'viewer', policyText(target('', false), 'viewer'))).toBe(true)
  expect(isPolicyFor(target('a'), 'viewer', text)).toBe(false)
})
