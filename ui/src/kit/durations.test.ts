import { expect, test } from 'vitest'
import { duration, seconds, secondsOf } from './durations'

test.each([
  [7776000, '90 days', '90d'],
  ['2160h0m0s', '90 days', '90d'],
  ['24h', '1 day', '24h'],
  [129600, '1 day 12 hours', '36h'],
  [90061, '1 day 1 hour 1 minute 1 second', '25h1m1s'],
  ['1m0.5s', '1 minute 0.5 seconds', '1m0.5s'],
  [0, '0 seconds', '0'],
  ['500ms', '500ms', '500ms'],
  ['system', 'system', 'system'],
  ['', '', ''],
])('%s reads "%s", and is typed as "%s"', (value, words, typed) => {
  expect([seconds(value), duration(value)]).toEqual([words, typed])
})

test('an input has exactly the stored value', () => {
  for (let stored = 1; stored < 9e9; stored = stored * 3 + 1) expect(secondsOf(duration(stored))).toBe(stored)
})

test('a countdown omits the small units, and stops at zero', () => {
  expect([seconds(90061, 2), seconds(-5, 2)]).toEqual(['1 day 1 hour', '0 seconds'])
})
