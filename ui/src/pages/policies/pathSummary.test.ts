import { expect, test } from 'vitest'
import { summarizePaths } from './pathSummary'

test('a denial comes first, and overrides the grants on its path', () => {
  const text = 'path "a" { capabilities = ["read"] } path "/b" { capabilities = ["list", "deny"] } path "b" { capabilities = ["read"] }'
  expect(summarizePaths(text)).toEqual([
    { path: 'b', capabilities: ['deny'] },
    { path: 'a', capabilities: ['read'] },
  ])
})

test.each(['policy = "deny"', 'capabilities = ["read"] policy = "deny"', 'allowed_parameters = { capabilities = ["read"] } capabilities = ["deny"]'])(
  'no grant is shown for %s',
  (body) => expect(summarizePaths(`path "a" { ${body} }`)).toEqual([{ path: 'a' }]),
)

test('JSON', () => {
  expect(summarizePaths('{"path": {"__proto__": {"capabilities": ["deny"]}}}')).toEqual([{ path: '__proto__', capabilities: ['deny'] }])
  expect(summarizePaths('{"path": {"a": {"capabilities": ["deny"]}, "a": {"capabilities": ["read"]}}}')).toBeUndefined()
})

test('text that is not understood differs from a policy without rules', () => {
  expect(summarizePaths('path = { "a" = {} }')).toBeUndefined()
  expect(summarizePaths('# nothing')).toEqual([])
})
