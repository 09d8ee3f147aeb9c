import { expect, test } from 'vitest'
import { sharedValues } from './shareLink'

const data = { a: 1 }
const metadata = { version: 1, created_time: '2027-01-01T00:00:00Z', deletion_time: '', destroyed: false }

test('unpacks a KV 2 response', () => {
  expect(sharedValues({ data, metadata })).toBe(data)
})

test.each([
  { data, metadata, password: 'pw' },
  { data, metadata: 'note' },
  { data, metadata: { version: 1 } },
])('keeps every key of the KV 1 secret %j', (secret) => {
  expect(sharedValues(secret)).toBe(secret)
})
