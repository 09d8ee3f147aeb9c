import type { Schema } from '../../api/schema'
import { SecretField } from '../../kit'

// The two forms that create a key. They are not from the OpenAPI document, which a policy may deny.

const common: Schema['properties'] = {
  issuer: { type: 'string', description: 'The service that asks for the codes.', example: 'Example' },
  account_name: { type: 'string', description: 'The account at that service.', example: 'ada@example.com' },
  period: { type: 'string', format: 'duration', default: '30s', description: 'How often the code changes.', example: '30s' },
  digits: { type: 'integer', enum: ['6', '8'], default: 6, description: 'Many apps support only 6.' },
  algorithm: { type: 'string', enum: ['SHA1', 'SHA256', 'SHA512'], default: 'SHA1', description: 'Many apps support only SHA1.' },
  skew: { type: 'integer', enum: ['0', '1'], default: 1, description: 'If set to 1, the previous and the next code are also accepted.' },
}

const generate: Schema = {
  required: ['issuer', 'account_name'],
  properties: {
    ...common,
    key_size: { type: 'integer', default: 20, description: 'In bytes, from 16 to 512.' },
    exported: { type: 'boolean', title: 'Show the QR code', default: true, description: 'If this is off, only this server can ever generate the codes.' },
  },
}

const imported: Schema = {
  required: ['key'],
  properties: {
    key: {
      type: 'string',
      title: 'URL or secret',
      description: 'An otpauth:// URL, or the Base32 secret that the service shows. Values in a URL override the other fields.',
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
