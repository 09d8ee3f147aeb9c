import { expect, test } from 'vitest'
import { typedNames } from '../kit/policyNames'
import { foldCase, foldForSearch, trimTyped } from './names'

test('case is folded as the server does', () => {
  expect(['İpek', 'ΟΔΥΣ', 'οδυς', '\u212aim'].map(foldCase)).toEqual(['ipek', 'οδυσ', 'οδυς', 'kim'])
  expect(typedNames('İK, ΟΔΥΣ', [])).toEqual(['ik', 'οδυσ'])
})

test('only spaces that the user added are trimmed', () => {
  expect(trimTyped(' b/db ', 'a/db')).toBe('b/db')
  expect(trimTyped(' b/db ', 'a/db ')).toBe('b/db ')
  expect(trimTyped(' a/db ', ' a/')).toBe(' a/db')
})

test.each(['οδυσσεας', 'ΟΔΥΣ', 'οδυς'])('a filter for %s finds ΟΔΥΣΣΕΑΣ', (typed) => {
  expect(foldForSearch('ΟΔΥΣΣΕΑΣ')).toContain(foldForSearch(typed))
})
