import { expect, test } from 'vitest'
import { isPrivateKey, isSecret } from '../../kit/fields'
import { toFields } from './database'
import { databaseTypes, typeOf } from './types'

test('statements become one string that means the same', () => {
  const joined = (creation_statements: string[]) => toFields({ creation_statements }).creation_statements
  expect(joined(['-- first\nSELECT 1;', 'SELECT 2'])).toBe('-- first\nSELECT 1;\nSELECT 2')
  expect(joined(['SELECT 1 -- one', 'SELECT 2 # two;', 'SELECT 3'])).toBe('SELECT 1 -- one\n;\nSELECT 2 # two;\n;\nSELECT 3')
  expect(joined(['(~a:* +get)', '(~b:* +set)'])).toBe('(~a:* +get)\n(~b:* +set)')
  expect(joined(['~app:*', '+@read'])).toBe('~app:*\n+@read')
  expect(joined(['["~a;b", "+get"]'])).toBe('["~a;b", "+get"]')
})

test('variants of a plugin have its type', () => {
  const plugins = ['mysql-aurora-database-plugin', 'valkey-database-plugin', 'mongodb-database-plugin']
  expect(plugins.map((p) => typeOf(p)?.plugin)).toEqual(['mysql-database-plugin', 'redis-database-plugin', undefined])
})

test('a registered plugin has no type, even with a similar name', () => {
  expect(['postgresql-custom', 'mysql-v2-database-plugin', 'redis-elasticache-database-plugin'].filter(typeOf)).toEqual([])
})

test('the parameters of a plugin can have any type', () => {
  expect(toFields({ connection_details: { init_statements: 'a', more_statements: null } })).toEqual({ init_statements: 'a', more_statements: null })
})

test('the secrets of all types are masked', () => {
  const fields = new Set(databaseTypes.flatMap((t) => [...t.first, ...t.own]))
  expect([...fields].filter((f) => isSecret(f) || isPrivateKey(f)).sort()).toEqual(['password', 'private_key', 'tls_certificate_key'])
})
