import { expect, test } from 'vitest'
import { lines, pairs } from './metadata'

const texts = ['', 'a', ' a ', 'a=b', 'two\nlines=here', 'a\r\nb', '"a"', '"', '{"a":1}', '\\', 'a\u2028b']

test('metadata survives its form', () => {
  for (const key of texts) for (const value of texts) expect(pairs(lines({ [key]: value, z: '1' }))).toEqual({ [key]: value, z: '1' })
})

test('lines as people type them', () => {
  expect(pairs(' team = a b \n\nurl=a?b=c\nempty=\nsaid="a" and b')).toEqual({ team: 'a b', url: 'a?b=c', empty: '', said: '"a" and b' })
  expect(() => pairs('team')).toThrow('not key=value')
  expect(() => pairs('=a')).toThrow('not key=value')
})
