import { expect, test } from 'vitest'
import type { Mounts } from '../../../api/queries'
import { policyText } from '../../grant/policy'
import { grantOf } from './grantOf'

const engines = (version: string) => ({ 'team/kv/': { options: { version } } }) as unknown as Mounts['secret']
const viewer = (path: string) => policyText({ kv: { mount: 'team/kv/', v2: true }, path }, 'viewer')

test.each(['', 'billing/', 'best of "a\\b"'])('a grant on "%s" is recognized', (path) => {
  expect(grantOf(viewer(path), engines('2'))).toEqual({ level: 'viewer', path: `team/kv/${path}` })
})

test('the comment alone proves nothing', () => {
  const text = viewer('billing/')
  expect(grantOf(text.replace('"read"', '"update"'), engines('2'))).toBeUndefined()
  expect(grantOf(text.replace('billing', '*'), engines('2'))).toBeUndefined()
  expect(grantOf(text, engines('1'))).toBeUndefined()
  expect(grantOf(text, {})).toBeUndefined()
})
