import { expect, test } from 'vitest'
import { timeField } from './timeField'
import { ending, exactTime, withTimes } from './When'

const day = 864e5

test('a time is local, and a day stays in UTC', () => {
  expect(exactTime(new Date(2027, 0, 2, 0, 5, 9).getTime())).toBe('Jan 2, 2027, 00:05:09')
  expect(['2027-01-02', '', '0001-01-01T00:00:00Z'].map(exactTime)).toEqual(['Jan 2, 2027 (UTC)', '—', '—'])
})

test('times in a message are formatted, and names are not', () => {
  const at = '2027-01-02T03:04:05Z'
  expect(withTimes(`2027-01-02: expired at ${at}.`)).toBe(`Jan 2, 2027 (UTC): expired at ${exactTime(at)}.`)
  for (const message of ['policy 2027-01-02 is unused', 'stored at 2027-01-02.snap', 'on 2027-13-45']) expect(withTimes(message)).toBe(message)
})

test('quoted text and impossible dates stay as they are', () => {
  for (const message of ['The policy "valid until 2027-01-02 only" does not exist.', '2027-02-30']) expect(withTimes(message)).toBe(message)
  expect(withTimes('"a\\"" expired on 2027-01-02, unlike "b".')).toBe('"a\\"" expired on Jan 2, 2027 (UTC), unlike "b".')
})

test('a certificate can be valid from before 1970', () => {
  expect(exactTime('1950-06-15T12:00:00Z')).toContain('1950')
})

test('only the name makes a field a time', () => {
  expect(timeField('description', '2027-01-02T03:04:05Z')).toBeUndefined()
  expect(timeField('last_vault_rotation', '2027-01-02T03:04:05Z')).toBeDefined()
})

test('how far an end is', () => {
  expect(ending(0, 3650 * day, 30_000)).toEqual({ text: 'expires in 3,649 days', kind: undefined })
  expect(ending(0, 100 * day, 90 * day - 1)).toEqual({ text: 'expires in 10 days', kind: undefined })
  expect(ending(0, 100 * day, 90 * day)).toEqual({ text: 'expires in 10 days', kind: 'warn' })
  expect(ending(0, 30 * day, 28.5 * day)).toEqual({ text: 'expires tomorrow', kind: 'warn' })
  expect(ending(0, day, day - 90 * 60_000)).toEqual({ text: 'expires in 1 hour', kind: 'warn' })
  expect(ending(0, day, day)).toEqual({ text: 'expired now', kind: 'bad' })
  expect(ending(0, day, 61 * day)).toEqual({ text: 'expired 60 days ago', kind: 'bad' })
})
