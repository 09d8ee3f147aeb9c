import { createHmac } from 'node:crypto'

/** The code that an authenticator app shows for an otpauth URL at the time `at` (RFC 6238). */
export function code(url, at = Date.now()) {
  const { secret, period = 30, digits = 6, algorithm = 'SHA1' } = Object.fromEntries(new URL(url).searchParams)
  const bits = [...secret].map((c) => 'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567'.indexOf(c).toString(2).padStart(5, '0')).join('')
  const step = Buffer.alloc(8)
  step.writeBigUInt64BE(BigInt(Math.floor(at / 1000 / period)))
  const sum = createHmac(algorithm, Buffer.from(bits.match(/.{8}/g).map((b) => Number.parseInt(b, 2)))).update(step).digest()
  return String((sum.readUInt32BE(sum.at(-1) & 15) & 0x7fffffff) % 10 ** digits).padStart(digits, '0')
}
