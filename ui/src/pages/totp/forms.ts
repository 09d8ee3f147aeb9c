import type { Schema } from '../../api/schema'
import { SecretField } from '../../kit'

// The two forms that create a key. They are not from the OpenAPI document, which a policy may deny.

const common: Schema['properties'] = {
  issuer: { type: 'string', description: 'The service that asks for the codes.', example: 'Example' },
  account_name: { type: 'string', description: 'The user’s account name at the service named in “Issuer”.', example: 'ada@example.com' },
  period: { type: 'string', format: 'duration', default: '30s', description: 'How often the code changes.', example: '30s' },
  digits: { type: 'integer', enum: ['6', '8'], default: 6, description: 'Many authenticator apps support only 6 digits.' },
  algorithm: { type: 'string', enum: ['SHA1', 'SHA256', 'SHA512'], default: 'SHA1', description: 'Many authenticator apps support only SHA1.' },
  skew: { type: 'integer', enum: ['0', '1'], default: 1, description: 'With 1, the server also accepts the codes of the previous and next time periods.' },
}

const generate: Schema = {
  required: ['issuer', 'account_name'],
  properties: {
    ...common,
    key_size: { type: 'integer', default: 20, description: 'Length of the generated secret, from 16 to 512 bytes.' },
    exported: {
      type: 'boolean',
      title: 'Show the QR code',
      default: true,
      description: 'If this is off, the secret is never shown, so only this server can generate the codes.',
    },
  },
}

const imported: Schema = {
  required: ['key'],
  properties: {
    key: {
      type: 'string',
      title: 'URL or secret',
      description:
        'An otpauth:// URL, or the Base32 secret from the service that issued the key. If you enter a URL, its parameters override the other fields in this form.',
      input: SecretField,
    },
    ...common,
  },
}

export const forms = {
  generate: { schema: generate, first: ['issuer', 'account_name'] },
  import: { schema: imported, first: ['key'] },
}
export type Source = keyof typeof forms
