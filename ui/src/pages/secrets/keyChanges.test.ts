import { expect, test, vi } from 'vitest'
import { readKeyChanges } from './keyChanges'

test('names keys without their values, and reads each version once', async () => {
  const read = vi.fn(async (version: number) => (version === 1 ? { a: 1, b: 1 } : { a: '1', c: 1 }))
  const found = await readKeyChanges([3, 2, 1], read)

  expect(found.get(3)).toEqual({ keys: [] })
  expect(found.get(2)).toEqual({
    keys: [
      { key: 'a', kind: 'changed' },
      { key: 'b', kind: 'removed' },
      { key: 'c', kind: 'added' },
    ],
  })
  expect(found.get(1)).toEqual({
    keys: [
      { key: 'a', kind: 'added' },
      { key: 'b', kind: 'added' },
    ],
  })
  expect(read).toHaveBeenCalledTimes(3)
})

test.each([
  ['deleted', () => Promise.resolve(null)],
  ['denied', () => Promise.reject(new Error('permission denied'))],
])('a %s version is not treated as empty', async (_, fail) => {
  const found = await readKeyChanges([4, 3, 2], async (version) => (version === 2 ? fail() : { a: 1 }))
  expect([...found.values()]).toEqual([{ keys: [] }, { error: expect.any(Error) }, { error: expect.any(Error) }])
})
