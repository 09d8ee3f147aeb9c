import { expect, test } from 'vitest'
import { ApiError } from '../api/errors'
import { toBody } from './fields'
import { words } from './text'
import { FieldError, wrongField } from './wrong'

const fields = ['name', 'password', 'rate', 'token_ttl', 'token_max_ttl', 'db_name'].map((name) => ({ name, label: words(name) }))
const of = (text: string) => {
  const found = wrongField(new ApiError(400, [text], 'x'), fields)
  return found && [found.field, found.message]
}

test('what the server refuses stands at its field, in the words of the label', () => {
  expect(of('missing password')).toEqual(['password', 'Password is required.'])
  expect(of('missing password: give password or db_name')).toEqual(['password', 'Password is required: give password or “DB name”.'])
  expect(of('missing required field: db_name')).toEqual(['db_name', 'DB name is required.'])
  expect(of('rate must be a number')).toEqual(['rate', 'Rate must be a number.'])
  expect(of('invalid value for field "token_ttl": it must be a duration')).toEqual(['token_ttl', 'Token TTL: it must be a duration.'])
  expect(of('token_ttl must not be longer than token_max_ttl')).toEqual(['token_ttl', 'Token TTL must not be longer than “Token max TTL”.'])
  expect(of('the database refuses the password; set token_ttl or db_name')).toBeUndefined()
  expect(of('the password policy "x" is not there')).toBeUndefined()
  expect(of('the name of a role is letters and digits')).toBeUndefined()
  expect(wrongField(new ApiError(403, ['missing password'], 'x'), fields)).toBeUndefined()
})

test('a form says itself what it cannot send', () => {
  const schema = { properties: { password: {}, uses: { type: 'integer' as const } }, required: ['password'] }
  expect(() => toBody(schema, { password: ' ', uses: '1' })).toThrow(new FieldError('password', 'Password is required.'))
  expect(() => toBody(schema, { password: 'x', uses: 'one' })).toThrow('Uses must be a whole number.')
})
