import { expect, test } from 'vitest'
import type { Schema } from '../api/schema'
import { secondsOf } from './durations'
import { differing, initial, replacement, toBody } from './fields'

const schema: Schema = { properties: { ttl: { type: 'string', format: 'duration' }, uses: { type: 'integer' }, names: { type: 'array' } } }

test('a form begins with durations as they are typed', () => {
  const begin = (ttl: unknown) => initial(schema, { ttl }).ttl
  expect([3600, 5400, 86400, 90, 0, -1, '768h', undefined].map(begin)).toEqual(['1h', '1h30m', '1d', '1m30s', '0', '-1', '768h', ''])
  expect(initial(schema, { uses: 3600 }).uses).toBe('3600')
})

test('durations as people type them', () => {
  expect(['1h30m', '90', '87600h', '10d', '', 'x', '1.5h', '1.5'].map(secondsOf)).toEqual([5400, 90, 315360000, 864000, undefined, undefined, 5400, undefined])
})

test('what is sent is what was typed', () => {
  const had = { ttl: 5400, uses: 3, names: ['a'] }
  expect(toBody(schema, { ...initial(schema, had), names: 'a\n b \n' }, had)).toEqual({ ttl: '1h30m', uses: 3, names: ['a', 'b'] })
})

test('a replacing write keeps untouched fields exactly, and drops what the route does not take', () => {
  const role: Schema = { properties: { ...schema.properties, usage: { type: 'array', default: ['sign'] }, old: { description: 'Old name of ttl.' } } }
  const stored = { ttl: 60, uses: null, names: [' a', 'b\nc', ''], usage: [], old: 60, id: 'x' }
  const before = initial(role, stored)
  const changes = toBody(role, differing({ ...before, ttl: '2m' }, before), stored)
  expect(replacement(role, stored, changes)).toEqual({ ttl: '2m', names: [' a', 'b\nc', ''], usage: [] })
  expect(toBody(role, { ...initial(role, {}), usage: '' })).toEqual({ usage: [] })
})
