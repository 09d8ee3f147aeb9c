import { expect, test } from 'vitest'
import { issuableKeys } from './keyLimits'

test.each([
  [{ rsa: [4096, 8192] }, ['rsa 4096']],
  [{ 'ssh-rsa': [3072], ed25519: [] }, ['ed25519 0', 'rsa 3072']],
  [{ ecdsa: [384], 'ecdsa-sha2-nistp521': [0] }, ['ec 384', 'ec 521']],
  [{ 'sk-ssh-ed25519@openssh.com': [0] }, []],
])('a role with the limits %j can issue %j', (limits, want) => {
  expect(issuableKeys({ allowed_user_key_lengths: limits }).map(({ type, bits }) => `${type} ${bits}`)).toEqual(want)
})
