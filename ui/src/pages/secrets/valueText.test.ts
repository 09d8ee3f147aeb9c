import { expect, test } from 'vitest'
import { parse, stringify } from '../../api/json'
import { decodeValue, encodeValue } from './valueText'

const strings = ['', ' a ', '12', 'a\nb\n', 'a\r\nb\r\n', 'a\r\nb\n', 'a\rb', '\r\r\n'].map((text) => JSON.stringify(text))

test.each([...strings, '9007199254740993', '1.0', 'null', 'false', '{"__proto__":[1e400]}'])('%s survives a textarea', (json) => {
  const { text, encoding } = encodeValue(parse(json))
  const normalized = text.replace(/\r\n?/g, '\n')
  expect(stringify(decodeValue(normalized, encoding))).toBe(json)
})

test('a new line gets the ending of the other lines', () => {
  const { text, encoding } = encodeValue('a\r\nb')
  expect(decodeValue(`${text}\nc`, encoding)).toBe('a\r\nb\r\nc')
})

test.each(['', '12a', '{'])('invalid JSON %j does not become a string', (text) => {
  expect(decodeValue(text, 'json')).toBeUndefined()
})
