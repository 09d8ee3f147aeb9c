// Reads a role's allowed_user_key_lengths.

import type { Fields } from '../../api/records'

/** The keys that the server can generate, the preferred ones first. A name in `exact` implies the size, and one in `sized` must list it. */
const generated = [
  { type: 'ed25519', bits: 0, exact: ['ed25519', 'ssh-ed25519'], sized: [] },
  ...[256, 384, 521].map((bits) => ({ type: 'ec', bits, exact: [`ecdsa-sha2-nistp${bits}`], sized: ['ec', 'ecdsa'] })),
  ...[2048, 3072, 4096].map((bits) => ({ type: 'rsa', bits, exact: [], sized: ['rsa', 'ssh-rsa'] })),
]

const limitsOf = (role?: Fields) => new Map(Object.entries((role?.allowed_user_key_lengths ?? {}) as Record<string, number[] | null>))

/** The keys that the server can issue with a role. All of them, if the role could not be read. */
export function issuableKeys(role?: Fields): { type: string; bits: number }[] {
  const limits = limitsOf(role)
  if (limits.size === 0) return generated

  return generated.filter(({ bits, exact, sized }) => exact.some((name) => limits.has(name)) || sized.some((name) => limits.get(name)?.includes(bits)))
}

/** A sentence that names the keys which a role accepts. Empty if no limit is known. */
export function describeLimits(role?: Fields) {
  const keys = [...limitsOf(role)].map(([name, sizes]) => {
    const bits = sizes?.filter((size) => size > 0).join(' or ')
    return bits ? `${name} (${bits} bits)` : name
  })
  return keys.length > 0 ? `This role accepts only ${keys.join(', ')}.` : ''
}
