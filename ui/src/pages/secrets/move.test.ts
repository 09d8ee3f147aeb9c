import { afterEach, expect, test, vi } from 'vitest'
import type { Confirmed } from '../../api/permits'
import { transferFolder } from './folder'
import { moveSecret } from './transfer'

vi.mock('../../api/session', () => ({
  session: { token: () => 'token', namespace: () => '', signal: () => new AbortController().signal, replaced: async () => {} },
}))
afterEach(() => vi.unstubAllGlobals())

const kv = { mount: 'kv/', v2: false }
const confirmed = {} as Confirmed
const steps = { signal: new AbortController().signal, tell: () => {}, only: ['db'] }

test.each([
  ['a secret', () => moveSecret(kv, 'old/db', 'new/db', confirmed)],
  ['a folder', () => transferFolder(kv, 'old/', 'new/', confirmed, steps)],
])('moving %s keeps a source that changed during a new sign-in', async (_, move) => {
  const stored = new Map<string, unknown>([['/v1/kv/old/db', { k: 'old' }]])
  let hasExpired = false

  vi.stubGlobal('fetch', async (url: string, { method, body }: RequestInit) => {
    if (method === 'GET') return stored.has(url) ? Response.json({ data: stored.get(url) }) : Response.json({ errors: [] }, { status: 404 })

    if (method === 'DELETE' && !hasExpired) {
      hasExpired = true
      stored.set(url, { k: 'theirs' })
      return Response.json({ errors: ['invalid token'] }, { status: 403 })
    }

    if (method === 'DELETE') stored.delete(url)
    else stored.set(url, JSON.parse(String(body)))
    return new Response(null, { status: 204 })
  })

  await expect(move()).rejects.toThrow('changed while it was being copied')
  expect(stored.get('/v1/kv/old/db')).toEqual({ k: 'theirs' })
})
