import type { Hints } from '../../api/schema'

const keyTypes = {
  'aes256-gcm96': 'AES-256-GCM: encrypts',
  'aes128-gcm96': 'AES-128-GCM: encrypts',
  'chacha20-poly1305': 'ChaCha20-Poly1305: encrypts',
  ed25519: 'Ed25519: signs',
  'ecdsa-p256': 'ECDSA P-256: signs',
  'ecdsa-p384': 'ECDSA P-384: signs',
  'ecdsa-p521': 'ECDSA P-521: signs',
  'rsa-2048': 'RSA 2048: encrypts and signs',
  'rsa-3072': 'RSA 3072: encrypts and signs',
  'rsa-4096': 'RSA 4096: encrypts and signs',
  hmac: 'HMAC: only computes HMACs',
}

export const keyHints: Hints = {
  type: { description: 'You cannot change the type later.', enum: Object.keys(keyTypes), labels: keyTypes },
  key_size: 'Length of the key, from 32 to 512 bytes.',
  auto_rotate_period: { title: 'Rotate every', description: 'At least one hour. Leave empty or enter 0 to disable automatic rotation.', example: '30d' },
  derived: 'Each request provides a context, such as a tenant ID, and a separate key is derived for each context.',
  convergent_encryption: 'The same plaintext and context always produce the same ciphertext.',
  exportable: 'A token can export the key if the token’s policies allow that. You cannot turn this off again.',
  allow_plaintext_backup: 'A token can make an unencrypted backup of an exportable key if the token’s policies allow that. You cannot turn this off again.',
  deletion_allowed: { title: 'Allow deletion', description: 'A key cannot be deleted until you turn this on.' },
  min_decryption_version: 'Key versions below this number cannot decrypt data or verify signatures.',
  min_encryption_version: 'Requests cannot encrypt or sign with a key version below this number. 0 sets no minimum.',
}
