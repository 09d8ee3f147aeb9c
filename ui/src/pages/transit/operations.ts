import type { May } from '../../api/useGrants'
import { type Key, toBase64 } from './transit'

export interface Operation {
  /** Its path segment in the API, and its tab in the URL. */
  id: 'encrypt' | 'decrypt' | 'rewrap' | 'datakey' | 'sign' | 'hmac' | 'verify'
  label: string
  about: string
  /** The request's field for the text that the user types. All but a ciphertext are sent in base64. */
  field?: 'plaintext' | 'ciphertext' | 'input'
  /** What the key's type must support. */
  needs?: 'supports_encryption' | 'supports_decryption' | 'supports_signing'
}

const operations: Operation[] = [
  { id: 'encrypt', label: 'Encrypt', about: 'Uses the latest version of the key.', field: 'plaintext', needs: 'supports_encryption' },
  { id: 'decrypt', label: 'Decrypt', about: 'Uses the key version recorded in the ciphertext.', field: 'ciphertext', needs: 'supports_decryption' },
  {
    id: 'rewrap',
    label: 'Rewrap',
    about: 'Encrypts a ciphertext again with the latest version of the key, without showing the plaintext.',
    field: 'ciphertext',
    needs: 'supports_decryption',
  },
  {
    id: 'datakey',
    label: 'Data key',
    about:
      'Generates a data key, and encrypts that key with this transit key. Encrypt your data with the data key, and store the encrypted data key next to that data.',
    needs: 'supports_decryption',
  },
  { id: 'sign', label: 'Sign', about: 'Uses the latest version of the key.', field: 'input', needs: 'supports_signing' },
  { id: 'hmac', label: 'HMAC', about: 'Computes a keyed hash of the input. Use the hash to detect changes to that input.', field: 'input' },
  { id: 'verify', label: 'Verify', about: 'Checks a signature or an HMAC.', field: 'input' },
]

export const dataKeyPath = (name: string, plaintext: boolean) => `datakey/${plaintext ? 'plaintext' : 'wrapped'}/${name}`

const pathsOf = ({ id }: Operation, name: string) => (id === 'datakey' ? [dataKeyPath(name, false), dataKeyPath(name, true)] : [`${id}/${name}`])

/** The paths of all operations with a key, below the mount. */
export const operationPaths = (name: string) => operations.flatMap((operation) => pathsOf(operation, name))

/** The operations that the token may run. If it can read the key, `info` removes those that the key's type lacks. */
export const usableOperations = (name: string, may: May, info?: Key) =>
  operations.filter((o) => pathsOf(o, name).some((path) => may(path, 'update')) && (!info || !o.needs || info[o.needs]))

export interface Input {
  text: string
  /** The text is base64 already, or a decrypted text stays in base64. */
  base64: boolean
  context: string
  /** The signature or HMAC to verify. */
  proof: string
  bits: string
}

/** Signatures and HMACs have the same prefix. No signature is as short as an HMAC of 32 bytes. */
const isHmac = (proof: string, info?: Key) => info?.supports_signing === false || /^vault:v\d+:[A-Za-z0-9+/]{43}=$/.test(proof)

export function requestBody({ id, field }: Operation, input: Input, info?: Key) {
  const proof = input.proof.trim()
  return {
    ...(input.context && { context: toBase64(input.context) }),
    ...(field && { [field]: field === 'ciphertext' || input.base64 ? input.text.trim() : toBase64(input.text) }),
    ...(id === 'verify' && { [isHmac(proof, info) ? 'hmac' : 'signature']: proof }),
    ...(id === 'datakey' && { bits: Number(input.bits) }),
  }
}
