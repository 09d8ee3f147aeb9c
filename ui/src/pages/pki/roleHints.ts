import type { Hints } from '../../api/schema'
import { keyHints, subjectHints } from './hints'
import type { Issuer } from './pki'

const nameHints: Hints = {
  allowed_domains: { description: 'The domains that certificates can be issued for.', example: 'example.com' },
  allow_subdomains: 'Allows app.example.com and *.example.com.',
  allow_bare_domains: 'Allows example.com itself.',
  allow_glob_domains: 'Treats * in an allowed domain as a wildcard, as in app-*.example.com.',
  allow_wildcard_certificates: 'Allows names such as *.example.com, within the allowed domains.',
  allow_any_name: 'Ignores the allowed domains. Users of this role can get a certificate for any host.',
  allow_localhost: 'Allows localhost and localdomain.',
  allow_ip_sans: { title: 'Allow IP addresses', description: 'Certificates can include IP addresses.' },
  allowed_ip_sans_cidr: { title: 'Allowed IP ranges', description: 'Leave empty to allow any IP address.', example: '10.0.0.0/8' },
  allowed_domains_template: { title: 'Allow templates in domains', description: 'Expands identity templates, such as {{identity.entity.name}}.' },
  allowed_uri_sans: { title: 'Allowed URIs', description: 'Use * as a wildcard.', example: 'spiffe://example.com/*' },
  allowed_uri_sans_template: { title: 'Allow templates in URIs', description: 'Expands identity templates in the allowed URIs.' },
  allowed_other_sans: 'Use the form OID;UTF8:value. In the value, * is a wildcard. Enter only * to allow all custom SANs.',
  allowed_serial_numbers: 'Values allowed in the subject’s serialNumber attribute. Use * as a wildcard.',
  allowed_user_ids: 'UID attributes that a subject may contain. Use * as a wildcard.',
  enforce_hostnames: 'Accepts only valid host names and email addresses.',
  require_cn: { title: 'Require a common name', description: 'Turn this off for clients, such as cert-manager, that send only SANs.' },
  cn_validations: { title: 'Common name formats', description: 'Enter “hostname”, “email” or both. To accept any string, enter “disabled” and nothing else.' },
  use_csr_common_name: {
    title: 'Use the CSR’s common name',
    description: 'If this is off, the common name must be passed as a parameter, separately from the CSR.',
  },
  use_csr_sans: { title: 'Use the CSR’s SANs', description: 'If this is off, SANs must be passed as parameters, separately from the CSR.' },
  serial_number_source: {
    description: 'Where the serial number in the subject comes from.',
    labels: { 'json-csr': 'The request, or else the CSR', json: 'Only the request' },
  },
}

const usageHints: Hints = {
  server_flag: { title: 'For TLS servers', description: 'Adds the extended key usage ServerAuth.' },
  client_flag: { title: 'For TLS clients', description: 'Adds the extended key usage ClientAuth.' },
  code_signing_flag: { title: 'For code signing', description: 'Adds the extended key usage CodeSigning.' },
  email_protection_flag: { title: 'For email', description: 'Adds the extended key usage EmailProtection.' },
  key_usage: 'Such as DigitalSignature, KeyAgreement or KeyEncipherment.',
  ext_key_usage: { title: 'Extended key usages', description: 'Such as TimeStamping or OCSPSigning.' },
  ext_key_usage_oids: { title: 'Extended key usage OIDs', description: 'For usages that you cannot enter by name under “Extended key usages”.' },
  policy_identifiers: 'Certificate policies: one OID per line, or a JSON list of objects with oid, cps and notice.',
  basic_constraints_valid_for_non_ca: {
    title: 'Add basic constraints',
    description: 'Adds the basic constraints extension, with CA:FALSE, to each certificate.',
  },
}

const otherHints: Hints = {
  ttl: { description: 'Default lifetime. Leave empty or enter 0 to use the engine’s default.', example: '24h or 30d' },
  max_ttl: { description: 'Maximum lifetime that can be requested. Leave empty or enter 0 to use the engine’s maximum.', example: '90d' },
  not_after: {
    title: 'Latest expiry date',
    description: 'A date in UTC. No certificate from this role is valid after that date.',
    example: '2035-12-31T23:59:59Z',
  },
  not_before_duration: { title: 'Backdate by', description: 'Backdates certificates to allow for clock skew.', example: '30s or 5m' },
  key_type: {
    description: 'With “Any”, the role can sign CSRs but cannot generate private keys.',
    labels: { rsa: 'RSA', ec: 'EC', ed25519: 'Ed25519', any: 'Any' },
  },
  no_store: { title: 'Do not store certificates', description: 'Saves space, but you cannot list the certificates or revoke them by serial number.' },
  generate_lease: 'Each certificate gets a lease. Revoking the lease revokes the certificate.',
}

/** The issuers that a role can choose. A new choice is stored by ID, which survives a rename; `current` may be a name. */
function issuerHint(issuers: Issuer[], current: unknown): Hints[string] {
  const options = issuers.filter((i) => i.key_id).map((i) => [i.issuer_name && i.issuer_name === current ? i.issuer_name : i.id, i.label])
  const fallback = issuers.find((i) => i.is_default)
  const labels = Object.fromEntries([['default', fallback ? `Default (now ${fallback.label})` : 'Default'], ...options])
  return { title: 'Issuer', description: 'The CA that signs this role’s certificates.', enum: Object.keys(labels), labels }
}

export const roleHints = (issuers: Issuer[], currentIssuer: unknown): Hints => ({
  ...subjectHints,
  ...keyHints,
  ...nameHints,
  ...usageHints,
  ...otherHints,
  issuer_ref: issuerHint(issuers, currentIssuer),
})
