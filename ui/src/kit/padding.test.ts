import { expect, test } from 'vitest'
import { describePadding, splitPadding } from './padding'

test.each([
  ['hunter2', undefined],
  ['', undefined],
  ['I ❤️', undefined],
  ['correct horse', undefined],
  ['-----BEGIN\nkey\n-----END\n', undefined],
  ['a\r\nb\r\n', undefined],
  ['a\nb\n\n', 'ends with a line break'],
  ['hunter2\n', 'ends with a line break'],
  ['hunter2\r\n', 'ends with a line break'],
  [' ', 'starts with a space'],
  ['\thunter2 ', 'starts with an invisible character and ends with a space'],
  ['\uFEFFhunter2\u200b', 'starts with an invisible character and ends with an invisible character'],
  ['hunter2\u00a0', 'ends with an invisible character'],
])('%j: %s', (value, description) => {
  expect(describePadding(value)).toBe(description)

  const { start, core, end } = splitPadding(value)
  expect(start + core + end).toBe(value)
  expect(describePadding(core)).toBeUndefined()
})
