import { expect, test, vi } from 'vitest'

vi.mock('./session', () => ({ session: { token: () => 'token', namespace: () => '', signal: () => undefined } }))

test('a path with dot segments is never sent', async () => {
  const fetch = vi.fn(async () => new Response('{}'))
  vi.stubGlobal('fetch', fetch)
  const { request } = await import('./client')
  for (const path of ['secret/./a', 'secret/a/../b', 'secret/a/..', '../sys/seal']) await expect(request('POST', path)).rejects.toThrow('not a valid path')
  expect(fetch).not.toHaveBeenCalled()
  await request('GET', 'secret/.env/a..b/...')
  expect(fetch).toHaveBeenCalledOnce()
})
