import { expect, test } from 'vitest'
import { mostUrgentFirst } from './stale'

test('an expiring secret follows what has expired, and precedes the rest', () => {
  const reasons = ['unread', 'certificate_expiring', 'expiring', 'certificate_expired', 'expired']
  const secrets = reasons.map((reason) => ({ reason, path: 'kv/a', mount: 'kv/', name: 'a', date: '', message: '' }))

  expect(mostUrgentFirst(secrets).map(({ reason }) => reason)).toEqual([...reasons].reverse())
})
