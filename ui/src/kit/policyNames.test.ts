import { expect, test } from 'vitest'
import { namesOf, suggest, typedNames } from './policyNames'

test('stored names stay as they are', () => {
  expect(namesOf('A,b\n\non call\n')).toEqual(['A,b', 'on call'])
})

test('lines and commas separate typed names, unless the name exists', () => {
  expect(typedNames('App, app,,not admin\r\n__proto__\na,b', ['a,b', 'admin'])).toEqual(['app', 'not admin', '__proto__', 'a,b'])
})

test('suggestions omit root and what is chosen', () => {
  expect(suggest(['app-ro', 'robot', 'root', 'router', 'web'], ['Robot'], ' RO')).toEqual(['router', 'app-ro'])
})
