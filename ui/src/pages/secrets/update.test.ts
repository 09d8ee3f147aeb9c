import { afterEach, expect, test, vi } from 'vitest'
import { parse, stringify } from '../../api/json'
import type { Capability } from '../../api/queries'
import type { Data } from './data'
import { applyUpdate, planWrite, withKey } from './update'

vi.mock('../../api/session', () => ({
  session: { token: () => 'token', namespace: () => '', signal: () => new AbortController().signal, replaced: async () => {} },
}))
afterEach(() => vi.unstubAllGlobals())

const base = (from: Data | null, capability: Capability = 'root') => ({ kv: { mount: 'kv/', v2: true }, path: 'app', from, granted: [capability] })

test.each<[Capability, Data | null, unknown, string | undefined]>([
  ['read', {}, 1, undefined],
  ['create', {}, 1, undefined],
  ['update', {}, 1, 'POST'],
  ['patch', {}, 1, 'PATCH'],
  ['patch', {}, null, undefined],
  ['root', {}, null, 'POST'],
  ['update', null, 1, undefined],
  ['create', null, 1, 'POST'],
])('with %s on %j, %j is written by %s', (capability, from, value, method) => {
  expect(planWrite(withKey(base(from, capability), 'k', value))?.method).toBe(method)
})

test('a patch replaces an object, and names no other key', () => {
  const update = withKey(base(parse('{"__proto__":{"a":1},"other":null}') as Data), '__proto__', parse('{"b":1.0}'))
  expect(stringify(planWrite(update)?.data)).toBe('{"__proto__":{"a":null,"b":1.0}}')
})

const secret = (data: Data | null, version = 1) => Response.json({ data: { data, metadata: { version } } }, { status: data ? 200 : 404 })
const failure = (status: number, ...errors: string[]) => Response.json({ errors }, { status })
const conflict = () => failure(400, 'check-and-set parameter did not match the current version')
const old = { k: 'old' }

test.each<[string, Data | null, Response[], string, string]>([
  ['a recreated secret', old, [secret({ other: 1 })], 'GET', 'was changed'],
  ['a deleted version', old, [secret(null)], 'GET', 'was deleted'],
  ['a deletion after the check', old, [secret(old), failure(404), secret(null)], 'GET PATCH GET', 'was deleted'],
  ['a gap that is now a deleted secret', null, [secret(null)], 'GET', 'was deleted'],
  ['a write after the check', old, [secret(old), conflict(), secret({ k: 'theirs' }, 2)], 'GET PATCH GET', 'was changed'],
  ['a change during a new sign-in', old, [secret(old), failure(403, 'invalid token'), secret({ other: 1 })], 'GET PATCH GET', 'was changed'],
  ['a lost response', old, [secret(old), failure(504)], 'GET PATCH', 'may or may not'],
  ['a retry by the user', old, [secret({ k: 'new' }, 2)], 'GET', 'done'],
  ['a retry by the browser', old, [secret(old), conflict(), secret({ k: 'new' }, 2)], 'GET PATCH GET', 'done'],
])('%s', async (_, from, responses, methods, outcome) => {
  const fetch = vi.fn(async (_url: string, _init: RequestInit) => responses.shift())
  vi.stubGlobal('fetch', fetch)

  expect(await applyUpdate(withKey(base(from), 'k', 'new')).then(() => 'done', String)).toContain(outcome)
  expect(fetch.mock.calls.map(([, init]) => init.method).join(' ')).toBe(methods)
})
