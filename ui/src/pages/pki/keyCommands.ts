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

/** Undefined if certbot needs a CSR. It lacks Ed25519, and would generate an RSA 8192 account key too, which is slow. */
function certbotKeyFlags({ type, bits }: KeySpec) {
  if (type === 'ec') return `--key-type ecdsa --elliptic-curve secp${bits}r1`
  if (type === 'rsa' && bits <= 4096) return `--key-type rsa --rsa-key-size ${bits}`
  return undefined
}

export function certbotCommand(key: KeySpec, directoryUrl: string, needsEab: boolean) {
  const keyFlags = certbotKeyFlags(key)
  const lines = [`certbot certonly --standalone -d ${exampleName}`, keyFlags ?? '--csr app.csr', `--server ${shellQuote(directoryUrl)}`]
  if (needsEab) lines.push('--eab-kid="$EAB_KEY_ID" --eab-hmac-key="$EAB_HMAC_KEY"')

  const certbot = lines.join(continued)
  if (keyFlags) return certbot
  return `${csrCommand(key)}${continued}-addext subjectAltName=DNS:${exampleName}\n${certbot}`
}
