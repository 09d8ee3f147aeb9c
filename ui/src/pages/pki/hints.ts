import type { Hints, Schema } from '../../api/schema'

// The texts of the forms that create certificates. roleHints.ts and configHints.ts have the others.

/** The fields that the server accepts only for compatibility. No form shows them. */
export const ignoredFields = (schema: Schema) =>
  Object.keys(schema.properties).filter((name) => /^(Without effect|Refused)/.test(schema.properties[name]?.description ?? ''))

export const subjectHints: Hints = {
  ou: { title: 'Organizational unit', description: 'The OU attribute in the subject.' },
  organization: 'The organization (O) in the subject.',
  country: { description: 'The country (C) in the subject, as a two-letter code.', example: 'US' },
  locality: 'The city (L) in the subject.',
  province: 'The state or province (ST) in the subject.',
  street_address: 'The STREET attribute in the subject.',
  postal_code: 'The postal code in the subject.',
}

export const keyHints: Hints = {
  key_type: { description: 'RSA works with the most clients. EC is smaller and faster.', labels: { rsa: 'RSA', ec: 'EC', ed25519: 'Ed25519' } },
  key_bits: 'The default is 2048 for RSA and 256 for EC. RSA also allows 3072, 4096 and 8192. EC also allows 224, 384 and 521.',
  signature_bits: 'The hash size for an RSA issuer: 256, 384 or 512. The default is 256.',
  use_pss: { title: 'Use RSA-PSS', description: 'An RSA issuer signs with PSS instead of PKCS #1 v1.5.' },
}

export const leafHints: Hints = {
  common_name: { description: 'The main name of the certificate.', example: 'app.example.com' },
  alt_names: { title: 'Alternative names', description: 'Additional DNS names or email addresses.' },
  ip_sans: { title: 'IP addresses', description: 'Addresses that the certificate is valid for.' },
  uri_sans: { title: 'URIs', description: 'URIs that the certificate is valid for, such as SPIFFE IDs.' },
  other_sans: 'Custom subject alternative names, in the form OID;UTF8:value.',
  serial_number: {
    title: 'Subject serial number',
    description: 'The serialNumber attribute in the subject. This is not the certificate’s serial number, which is always random.',
  },
  user_ids: 'UID attributes of the subject.',
  exclude_cn_from_sans: { title: 'Omit the common name from the SANs', description: 'Use this if the common name is not a host name or an email address.' },
  remove_roots_from_chain: { title: 'Omit the root from the chain', description: 'Clients that trust the root do not need it in the chain.' },
  ttl: { description: 'Certificate lifetime. Leave empty to use the role’s default.', example: '24h or 30d' },
  not_after: {
    title: 'Expiry date',
    description: 'Enter a date in UTC to expire the certificate at a fixed time instead of after a TTL.',
    example: '2035-12-31T23:59:59Z',
  },
}

const constraints = Object.entries({ dns_domains: 'domains', ip_ranges: 'CIDR ranges', email_addresses: 'email addresses', uri_domains: 'URI domains' })

export const caHints: Hints = {
  ...leafHints,
  ...subjectHints,
  ...keyHints,
  ...Object.fromEntries(constraints.map(([field, what]) => [`permitted_${field}`, `Limits this CA to these ${what}.`])),
  ...Object.fromEntries(constraints.map(([field, what]) => [`excluded_${field}`, `This CA can never issue for these ${what}.`])),
  common_name: { description: 'The name of the CA, as clients show it.', example: 'Example Root CA' },
  issuer_name: 'A short name that identifies this issuer in lists, roles and API paths.',
  key_name: 'A short name that you can use in API paths to refer to the key.',
  ttl: { description: 'Lifetime of the CA certificate. It is sent as not_after, so the engine’s max TTL does not apply.', example: '3650d for ten years' },
  not_before_duration: {
    title: 'Backdate by',
    description: 'Backdates the certificate to allow for clock skew. The default is 30 seconds.',
    example: '30s or 5m',
  },
  max_path_length: 'How many levels of CAs can exist below this one. Enter 0 to allow none, or -1 to set no limit in this certificate.',
  key_usage: 'A CA certificate always has the key usages CertSign and CRLSign. You can add DigitalSignature.',
  add_basic_constraints: 'Marks the CSR as a request for a CA certificate. Active Directory Certificate Services requires this setting.',
  use_csr_values: { title: 'Use the CSR’s values', description: 'Copies the subject, SANs and extensions from the CSR.' },
  skid: { title: 'Subject key ID', description: 'In hexadecimal. If you leave this empty, the server computes the ID from the public key.' },
  enforce_leaf_not_after_behavior: {
    title: 'Apply the issuer’s rule for certificates that would outlive it',
    description: 'If this is off, a certificate that would outlive the issuer gets a shorter lifetime.',
  },
}

export const intermediateHints: Hints = {
  ...caHints,
  common_name: { description: 'The name of the CA, as clients show it.', example: 'Example Issuing CA' },
  ttl: {
    description:
      'Lifetime of the intermediate CA. It is sent as not_after, so the engine’s max TTL does not apply. The intermediate cannot outlive the CA that signs it.',
    example: '1825d for five years',
  },
}
