import { expect, test } from 'vitest'
import type { AuditRecord } from './audit'
import { explanationOf } from './denial'

const denied = (auth: AuditRecord['auth'], request?: Partial<AuditRecord['request']>): AuditRecord => ({
  time: '',
  type: 'response',
  auth: { accessor: 'hmac-sha256:00', policy_results: { allowed: false }, ...auth },
  request: { id: '1', operation: 'read', path: 'secret/data/db', ...request },
})

test.each<[AuditRecord['auth'], string, string | undefined]>([
  [{ display_name: 'userpass-ada', metadata: { username: 'ada' } }, 'role', 'ada'],
  [{ display_name: 'oidc-ada', metadata: { username: 'ada', role: 'people' } }, 'role', 'people'],
  [{ display_name: 'token-job', metadata: { username: 'ada' } }, 'accessor', undefined],
  [{ accessor: 'plain', metadata: { username: 'ada' } }, 'accessor', 'plain'],
])('the caller %j is checked by %s', (auth, target, name) => {
  expect(explanationOf(denied(auth), '')).toMatchObject({ for: target, name })
})

test('a denial is explained in the namespace of its caller', () => {
  const namespace = { id: 'a', path: 'team/' }
  expect(explanationOf(denied({}, { namespace, caller_origin: 'inside' }), '')).toMatchObject({ namespace: 'team', path: 'secret/data/db' })
  expect(explanationOf(denied({}, { namespace, caller_origin: 'outside' }), '')).toMatchObject({ namespace: undefined, path: 'team/secret/data/db' })
})

test('only a denial by policy has an explanation', () => {
  expect(explanationOf(denied({ policy_results: { allowed: true } }), '')).toBeUndefined()
  expect(explanationOf(denied({ policy_results: undefined }), '')).toBeUndefined()
})
