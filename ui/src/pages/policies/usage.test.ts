import { expect, test } from 'vitest'
import type { Finding } from '../../api/generated'
import { policiesIn, reviewedUse } from './usage'

const finding: Finding = { code: 'unused_policy', holder: { kind: 'policy', name: 'old', path: '' }, message: '' }
const review = (total: number, warnings: string[] = []) => ({ data: { findings: [finding], counts: { unused_policy: total }, omissions: warnings }, warnings })

test('only a complete review calls a policy unused', () => {
  expect(reviewedUse('old', review(1))).toBe('unused')
  expect(reviewedUse('old', review(1, ['The roles of a plugin are not included.']))).toBe('unknown')
  expect(reviewedUse('old')).toBe('unknown')
})

test('a missing finding proves use only if none was left out', () => {
  expect(reviewedUse('app', review(1))).toBe('used')
  expect(reviewedUse('app', review(2))).toBe('unknown')
  expect(reviewedUse('root', review(1))).toBe('unknown')
})

test('the policies of a record', () => {
  expect(policiesIn({ policies: ['A'], token_policies: ['a'], allowed_policies: null, disallowed_policies: ['x'], value: 'b, c' })).toEqual(['a', 'b', 'c'])
})
