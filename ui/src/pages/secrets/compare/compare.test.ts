import { afterEach, expect, test, vi } from 'vitest'
import { parse } from '../../../api/json'
import type { Data } from '../data'
import { isProduction, suggestColumns, suggestLayout } from './columns'
import { hasFormat, passwordsIn } from './passwords'
import { batchSize, notStarted, type Reading, readBatch, readOne } from './read'
import { rowsOf, sourcesFor, suggestsCopy } from './rows'
import { copyValue, rebased, type Target } from './write'

vi.mock('../../../api/session', () => ({ session: { token: () => 'token', namespace: () => '', signal: () => undefined } }))
afterEach(() => vi.unstubAllGlobals())

const kv1 = { mount: 'kv/', v2: false }
const kv2 = { mount: 'kv/', v2: true }
const scope = { kv: kv1, folder: '', columns: ['dev/', 'prod/'] }
const { signal } = new AbortController()

const found = (json: string, path = 'dev'): Reading => ({ path, state: 'found', data: parse(json) as Data })
const without = (state: Reading['state']): Reading => ({ path: 'prod', state, data: {} })
const rows = (...readings: Reading[]) => rowsOf({ name: 'db', readings }, scope.columns)
const gap: Target = { kv: kv1, key: 'k', reading: found('{"x":1}', 'prod'), granted: ['root'] }

/** Serves a KV 1 mount: the data, or an error status, by URL. */
function serve(responses: Record<string, Data | number>) {
  const fetch = vi.fn(async (url: string, _init: RequestInit) => {
    const data = responses[url.replace('/v1/kv/', '')] ?? 404
    return typeof data === 'number' ? Response.json({ errors: [] }, { status: data }) : Response.json({ data })
  })
  vi.stubGlobal('fetch', fetch)
  return fetch
}

test('suggests environments in the order of promotion', () => {
  expect(suggestColumns(['dev/', 'devices/', 'prod-eu/', 'qa', 'staging/'], 'folders')).toEqual(['dev/', 'staging/', 'prod-eu/'])
  expect(suggestLayout(['a/', 'b/', 'dev', 'prod'])).toBe('secrets')
})

test.each([
  ['1', '"1"', true],
  ['0', 'false', true],
  ['9007199254740993', '9007199254740992', true],
  ['{"a":1,"b":2}', '{"b":2,"a":1}', false],
])('%s and %s differ: %s', (a, b, differs) => {
  expect(rows(found(`{"k":${a}}`), found(`{"k":${b}}`))).toMatchObject([{ hasGap: false, cells: [{ equalTo: differs ? [] : ['prod/'] }, {}] }])
})

test.each(['deleted', 'destroyed'] as const)('a %s secret is a gap while another column has it, but not a target', (state) => {
  const all = [...rows(found('{"k":1}'), without(state)), ...rows(without(state), without(state))]
  expect(all.map((row) => row.hasGap)).toEqual([true, false])
  expect(all.flatMap((row) => row.cells.flatMap((cell) => sourcesFor(row, cell)))).toEqual([])
})

test.each(['""', '" \\n"', 'null'])('the value %s is a gap, and not a source', (empty) => {
  const all = rows(found(`{"a":"x","b":${empty}}`), found(`{"a":${empty}}`, 'prod'))
  expect(all).toMatchObject([
    { hasGap: true, hasUnknown: false, cells: [{ state: 'found' }, { state: 'empty' }] },
    { hasGap: true, cells: [{ state: 'empty' }, { state: 'missing' }] },
  ])
  expect(all.map((row) => row.cells.flatMap((cell) => sourcesFor(row, cell)).length)).toEqual([1, 0])
})

test('a setting that is empty everywhere, or a retired secret, is no gap', () => {
  const empty = '{"password":"","proxy":""}'
  const all = [...rows(found(empty), found(empty, 'prod')), ...rows(without('deleted'), without('missing'))]
  expect(all.map((row) => row.hasGap)).toEqual([true, false, false])
})

test.each(['denied', 'failed'] as const)('a %s secret is not a gap, a match or a target', (state) => {
  const all = [...rows(found('{"k":1}'), without(state)), ...rows(without(state), without(state))]
  expect(all.map((row) => row.hasGap || row.cells.some((cell) => cell.equalTo.length > 0))).toEqual([false, false])
  expect(all.flatMap((row) => row.cells.flatMap((cell) => sourcesFor(row, cell)))).toEqual([])
})

test('recognizes production', () => {
  const production = ['prod/', 'Production', 'prod_eu/', 'shop-prd', 'live/']
  expect([...production, 'pre-prod/', 'preprod', 'non_prod/', 'products/', 'prod-test/'].filter(isProduction)).toEqual(production)
})

test('tells passwords from settings', () => {
  const passwords = [
    'password',
    'PGPASSWORD',
    'db.pass',
    'apiKey',
    'tls.key',
    'SECRET_KEY_BASE',
    'STRIPE_WEBHOOK',
    'AWS_SECRET_ACCESS_KEY',
    'token2',
    'secret_id',
    'SLACK_WEBHOOK_URL',
    '.dockerconfigjson',
    'SMTP_AUTH',
  ]
  const settings = [
    'port',
    'user',
    'host',
    'AWS_ACCESS_KEY_ID',
    'public_key',
    'token_url',
    'PASSWORD_MIN_LENGTH',
    'keycloak',
    'bypass',
    'tls.crt',
    'AUTH_PROVIDER',
    'value',
  ]
  expect([...passwords, ...settings].filter((key) => passwordsIn('db', key, 'long enough').length > 0)).toEqual(passwords)

  expect(passwordsIn('mail/password', 'value', 'x')).toEqual(['x'])
  for (const value of ['', null, true, 'false']) expect(passwordsIn('db', 'password', value)).toEqual([])
})

test.each<[string, unknown, string[]]>([
  ['url', 'jdbc:postgresql://db:5432/shop?password=pw&user=app', ['pw']],
  ['connection', 'Server=x;Password=y', ['y']],
  ['db', { host: 'db', login: { password: 'a b' } }, ['a b']],
  ['config', '{"auths":{"ghcr.io":{"auth":"dXNlcjpwdw=="}}}', ['dXNlcjpwdw==']],
  ['config', 'user: app\npassword: pw\n', ['pw']],
  ['url', 'http://secret:8200/?sort_key=name', []],
  ['MAX_TOKENS', 4096, []],
  ['CACHE_KEY', 'v1', []],
  ['key2', '2', []],
  ['config', "password: ''", []],
  ['config', 'password: |\n  hunter2', []],
  ['WP_SITE_PASSWORD', 'hunter2', ['hunter2']],
  ['SECRETKEY', 'hunter2', ['hunter2']],
])('%s = %j has the passwords %j', (key, value, passwords) => {
  expect(passwordsIn('db', key, value)).toEqual(passwords)
})

test('a random string cannot replace a value with a format', () => {
  const formatted = [
    'host=db user=app',
    'host = db user = app',
    'host=/run/postgresql',
    'app@/shop',
    'app@tcp(db)/shop',
    'app:hunter2@tcp(db:3306)/shop',
    'postgres://app:pw@db/shop',
    'https://hooks.example.com/T0',
    'Server=x;Password=y',
    '-----BEGIN PRIVATE KEY-----\nMC4C',
    '{"a":1}',
    'A'.repeat(200),
    1234,
  ]
  expect([...formatted, 'hunter2', 'cGFzcw==', 'correct horse\n'].filter(hasFormat)).toEqual(formatted)
})

test.each([
  ['dev', 'qa', true],
  ['prod', 'dev', false],
  ['dev', 'prod', false],
  ['prod-eu', 'prod-us', false],
])('suggests a copy from %s to %s: %s', (from, to, isSuggested) => {
  const all = rowsOf({ name: 'db', readings: [found('{"mailer":"app:pw"}'), without('missing')] }, [from, to])
  expect(all.flatMap((row) => row.cells.slice(1).map((cell) => suggestsCopy(row, cell, row.cells[0])))).toEqual([isSuggested])
})

test('sorts keys as the rows of a secret do', () => {
  expect(rows(found('{"key10":1,"Zone":1}'), found('{"key2":1}')).map((row) => row.key)).toEqual(['key2', 'key10', 'Zone'])
})

test.each([
  ['password', ['a', 'b', 'c', 'd'], [[], [], [], []]],
  ['password', ['a', 'a', 'b', 'b'], [[], [], [], []]],
  ['password', ['a', 'b', 'a', 'c'], [['prod-eu'], [], ['dev'], []]],
  ['port', ['1', '1', '1', '1'], [[], [], [], []]],
  ['url', ['redis://h:1', 'redis://:pw@s', 'redis://h:1', 'redis://:pw@p'], [[], ['prod-us'], [], ['qa']]],
])('%s with the values %j is shared with %j', (key, values, sharedWith) => {
  const readings = values.map((value) => found(JSON.stringify({ [key]: value })))
  const [row] = rowsOf({ name: 'db', readings }, ['dev', 'qa', 'prod-eu', 'prod-us'])
  expect(row?.cells.map((cell) => cell.sharedWith)).toEqual(sharedWith)
})

test('a second attempt follows other keys, but never replaces a value that appeared', () => {
  expect(rebased(gap, found('{"x":2}')).reading.data).toEqual({ x: 2 })
  for (const latest of [found('{"x":1,"k":1}'), without('deleted'), without('failed')]) expect(rebased(gap, latest)).toBe(gap)
})

test('__proto__ is an ordinary key', () => {
  const source = found('{"__proto__":1.0}')
  const target = found('{}')
  expect(rows(source, target)).toMatchObject([{ key: '__proto__', hasGap: true }])
})

test('a copy checks both secrets again', async () => {
  const check = async (dev: Data | number, prod: Data | number) => {
    const fetch = serve({ dev, prod })
    await copyValue(gap, found('{"k":1}'), signal, undefined as never)
    return fetch.mock.calls.flatMap(([, init]) => init.body ?? [])
  }

  await expect(check({ k: 1, unrelated: 1 }, { x: 1 })).resolves.toEqual(['{"x":1,"k":1}'])
  await expect(check({ k: 1 }, { x: 2, k: 1 })).resolves.toEqual([])
  await expect(check(503, { x: 1 })).rejects.toThrow('Could not read dev')
  await expect(check({ k: 2 }, { x: 1 })).rejects.toThrow('dev changed')
  await expect(check({ k: 1 }, { x: 2 })).rejects.toThrow('prod changed')
  await expect(check({ k: 1 }, 404)).rejects.toThrow('prod changed')
  await expect(check({ k: 1 }, 503)).rejects.toThrow('503')
})

test('only a read proves a gap', async () => {
  serve({ 'dev?list=true': { keys: ['a', 'b', 'c', 'd'] }, 'prod?list=true': 403, 'prod/a': { k: 1 }, 'prod/b': 403, 'prod/c': 429 })
  const { secrets, unlisted } = await readBatch(scope, notStarted, signal)
  expect(secrets.map((secret) => secret.readings[1]?.state)).toEqual(['found', 'denied', 'failed', 'missing'])
  expect(unlisted).toEqual(['prod/'])
})

test('a missing mount is not a gap', async () => {
  vi.stubGlobal('fetch', async () => Response.json({ errors: ['no handler for route'] }, { status: 404 }))
  expect(await readOne(kv2, 'dev', signal)).toMatchObject({ state: 'failed' })
})

test('reads a large tree in batches, each secret once', async () => {
  const keys = Array.from({ length: 300 }, (_, i) => `s${i}`).sort()
  const fetch = serve({ 'dev?list=true': { keys: ['a/'] }, 'dev/a?list=true': { keys }, 'prod?list=true': { keys: ['a', 'z'] } })

  const first = await readBatch(scope, notStarted, signal)
  expect(fetch).toHaveBeenCalledTimes(2 * batchSize)

  const second = await readBatch(scope, first, signal)
  expect(second.secrets.map((secret) => secret.name)).toEqual(['a', ...keys.map((key) => `a/${key}`), 'z'])
  expect(second.pending).toEqual([])
})

test('sends nothing after the user has left', async () => {
  const fetch = serve({})
  await readBatch(scope, { ...notStarted, pending: ['a', 'b/'] }, AbortSignal.abort())
  expect(fetch).not.toHaveBeenCalled()
})
