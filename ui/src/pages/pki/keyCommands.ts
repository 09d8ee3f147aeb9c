// Commands that generate a key which a role accepts.

import type { Fields } from '../../api/records'
import { shellQuote } from '../../kit/shell'

export interface KeySpec {
  type: 'rsa' | 'ec' | 'ed25519'
  bits: number
}

export const exampleName = 'app.example.com'

const continued = ' \\\n  '

/** A role's key_bits is a minimum. So a role for P-224, which TLS clients and certbot lack, gets P-256. */
export function keyFor({ key_type, key_bits }: Fields): KeySpec {
  const bits = Number(key_bits ?? 0)
  switch (key_type) {
    case 'rsa':
      return { type: 'rsa', bits: Math.max(bits, 2048) }
    case 'ec':
      return { type: 'ec', bits: Math.max(bits, 256) }
    case 'ed25519':
      return { type: 'ed25519', bits: 0 }
    default:
      return { type: 'ec', bits: 256 }
  }
}

/** Writes app.key and app.csr. */
export function csrCommand({ type, bits }: KeySpec) {
  const newKey = { rsa: `rsa:${bits}`, ec: `ec -pkeyopt ec_paramgen_curve:P-${bits}`, ed25519: 'ed25519' }[type]
  return `openssl req -new -newkey ${newKey} -nodes${continued}-keyout app.key -out app.csr -subj /CN=${exampleName}`
}

export function certbotCommand(key: KeySpec, directoryUrl: string, needsEab: boolean) {
  const keyFlags = {
    rsa: `--key-type rsa --rsa-key-size ${key.bits}`,
    ec: `--key-type ecdsa --elliptic-curve secp${key.bits}r1`,
    ed25519: '--csr app.csr', // certbot cannot generate this type
  }[key.type]

  const lines = [`certbot certonly --standalone -d ${exampleName}`, keyFlags, `--server ${shellQuote(directoryUrl)}`]
  if (needsEab) lines.push('--eab-kid="$EAB_KEY_ID" --eab-hmac-key="$EAB_HMAC_KEY"')

  const certbot = lines.join(continued)
  if (key.type !== 'ed25519') return certbot
  return `${csrCommand(key)}${continued}-addext subjectAltName=DNS:${exampleName}\n${certbot}`
}
