// One record of every kind that has a form, with unusual values. overwrite.mjs tries to create each again, and reopened.mjs edits each.
import { api, setting } from './lib.mjs'

const engines = { 'r-pki': 'pki', 'r-db': 'database', 'r-transit': 'transit', 'r-ssh': 'ssh', 'r-totp': 'totp' }
const methods = ['userpass', 'kubernetes', 'jwt', 'approle', 'ldap', 'cert']
const token = { token_policies: ['a', 'b'], token_ttl: 90, token_bound_cidrs: ['10.0.0.0/8'], token_no_default_policy: true }
const ttl = ['Token max TTL', '2h', { token_max_ttl: 7200 }]

/**
 * path, body: the record. create: its create form, as a page and the tabs and buttons that lead to it. fill: that form's other required fields.
 * typed: the name that is typed, if the server ignores case. edit: its edit form. change: a label, its new text, and the fields that change.
 */
const records = ({ accessor, method }) => [
  ...[
    ['userpass/users', { password: 'first', ...token }, { Password: 'second' }],
    ['kubernetes/role', { bound_service_account_names: ['a'], bound_service_account_namespaces: ['b'], alias_name_source: 'serviceaccount_name', ...token },
      { 'Service accounts': 'other', 'Kubernetes namespaces': 'other' }],
    ['jwt/role', { role_type: 'jwt', user_claim: 'sub', bound_claims_type: 'glob', bound_claims: { team: ['a*', 'b'] }, bound_audiences: [' spaced, with comma'], ...token }, { 'User claim': 'other' }],
    ['approle/role', { bind_secret_id: false, policies: ['old-name'], token_bound_cidrs: ['10.0.0.0/8'] }],
    ['cert/certs', { certificate: setting.ldap.ca, allowed_common_names: ['a'], ...token }, { Certificate: setting.ldap.ca }],
    ['ldap/groups', { policies: ['a'] }, {}, ['Policies', 'b', { policies: ['a', 'b'] }]],
    ['ldap/users', { policies: ['a'], groups: ['x'] }, {}, ['Policies', 'b', { policies: ['a', 'b'] }]],
  ].map(([at, body, fill, change = ttl]) => ({ path: `auth/r-${at}/one`, body, fill, change, typed: 'One', create: [`/auth/r-${at}/create`], edit: [`/auth/r-${at}/edit/one`] })),
  { path: 'auth/token/roles/one', body: { allowed_policies: ['a'], renewable: false, orphan: true }, create: ['/auth/token/roles/create'],
    edit: ['/auth/token/roles/edit/one'], change: ['Disallowed policies', 'b', { disallowed_policies: ['b'] }] },
  { path: 'auth/r-jwt/config', body: { jwt_validation_pubkeys: [setting.jwt.key], jwt_supported_algs: ['ES256'], namespace_in_state: false }, single: true,
    edit: ['/auth/r-jwt', 'tab Configuration'], change: ['Required issuer', 'x', { bound_issuer: 'x' }] },
  { path: 'auth/r-ldap/config', body: { url: setting.ldap.url, certificate: setting.ldap.ca, groupfilter: '', deny_null_bind: true, ...token }, single: true,
    edit: ['/auth/r-ldap', 'tab Configuration'], change: ['Token TTL', '1h', { token_ttl: 3600 }] },
  { path: 'r-pki/roles/one', fill: { 'Allowed domains': 'a.example' }, body: { key_usage: [], allow_any_name: true, organization: ['Acme, Inc.'], ttl: 90, server_flag: false, not_before_duration: 0 },
    create: ['/secrets/r-pki%2F/show/roles'], edit: ['/secrets/r-pki%2F/show/roles/one', 'tab Settings'], change: ['Max TTL', '72h', { max_ttl: 259200 }] },
  ...[
    ['urls', 'URLs', { ocsp_servers: ['{{cluster_path}}/ocsp'], enable_templating: true }, ['CRL URLs', 'http://a.example/crl', { crl_distribution_points: ['http://a.example/crl'] }]],
    ['cluster', 'URLs', { path: 'https://a.example/v1/r-pki' }, ['Public URL', 'http://b.example', { aia_path: 'http://b.example' }]],
    ['crl', 'CRL', { ocsp_expiry: '90m', auto_rebuild: true, max_crl_entries: -1 }, ['CRL lifetime', '48h', { expiry: '48h' }]],
    ['auto-tidy', 'Tidy', { tidy_expired_issuers: true, pause_duration: '1500ms' }, ['Interval', '1h', { interval_duration: 3600 }]],
  ].map(([at, tab, body, change]) => ({ path: `r-pki/config/${at}`, body, change, edit: ['/secrets/r-pki%2F/list/', `tab ${tab}`] })),
  { path: 'r-db/config/one', body: { plugin_name: 'postgresql-database-plugin', connection_url: setting.database.url, username: 'postgres', password: setting.database.password,
    allowed_roles: ['one'], root_rotation_statements: ['SELECT 1;', 'SELECT 2;'] },
    create: ['/secrets/r-db%2F/show/config'], edit: ['/secrets/r-db%2F/show/config/one'], change: ['Allowed roles', '*', { allowed_roles: ['*'] }] },
  { path: 'r-db/roles/one', body: { db_name: 'one', creation_statements: ['SELECT 1; -- first', 'SELECT 2;'], default_ttl: 90 },
    create: ['/secrets/r-db%2F/show/roles'], edit: ['/secrets/r-db%2F/show/roles/one'], change: ['Max TTL', '2h', { max_ttl: 7200 }] },
  { path: 'r-transit/keys/one', body: { auto_rotate_period: '90m', exportable: true }, create: ['/secrets/r-transit%2F/list/', 'button Create key'],
    edit: ['/secrets/r-transit%2F/show/one', 'tab Configuration'], change: ['Min encryption version', '1', { min_encryption_version: 1 }] },
  { path: 'r-ssh/roles/signs', typed: 'signs', fill: { 'Allowed users': 'a' }, body: { key_type: 'ca', allow_host_certificates: true, allowed_domains: 'a, b', algorithm_signer: '', not_before_duration: 0,
    default_critical_options: { 'force-command': ' x ' }, allowed_user_key_lengths: { rsa: [3072, 4096] } },
    create: ['/secrets/r-ssh%2F/show/roles'], edit: ['/secrets/r-ssh%2F/show/roles/signs', 'tab Settings'], change: ['Max TTL', '2h', { max_ttl: 7200 }] },
  { path: 'r-ssh/roles/otp', body: { key_type: 'otp', default_user: 'a', cidr_list: '10.0.0.0/8', exclude_cidr_list: '10.1.0.0/16', port: 2222 },
    edit: ['/secrets/r-ssh%2F/show/roles/otp', 'tab Settings'], change: ['Default user', 'b', { default_user: 'b' }] },
  { path: 'r-totp/keys/one', body: { key: 'GEZDGNBVGY3TQOJQ' }, fill: { Issuer: 'a', 'Account name': 'b' }, create: ['/secrets/r-totp%2F/show/keys'] },
  ...[
    ['client', { redirect_uris: ['https://a.example/a,b'], client_type: 'public', id_token_ttl: 90 }, ['Redirect URIs', 'https://b.example', { redirect_uris: ['https://b.example'] }],
      { fill: { 'Redirect URIs': 'https://b.example' }, tick: [/^Everybody/] }],
    ['provider', { issuer: 'https://a.example', allowed_client_ids: ['gone'] }, ['Issuer', 'https://b.example', { issuer: 'https://b.example/v1/identity/oidc/provider/one' }]],
    ['scope', { template: '{ "a":  1 }' }, ['Description', 'x', { description: 'x' }]],
    ['key', { algorithm: 'ES256', allowed_client_ids: ['gone'], verification_ttl: 90 }, ['Rotation period', '2h', { rotation_period: 7200 }]],
    ['assignment', { entity_ids: ['gone'] }],
  ].map(([kind, body, change, more]) => ({ path: `identity/oidc/${kind}/one`, body, change, ...more, create: [`/oidc/${kind}/create`], edit: change && [`/oidc/${kind}/edit/one`] })),
  { path: 'sys/mounts/r-transit/tune', body: { audit_non_hmac_request_keys: [' a'], default_lease_ttl: 90 }, single: true,
    edit: ['/secrets', 'button More about r-transit/', 'menuitem Tune…'], change: ['Description', 'x', { description: 'x' }] },
  { path: 'sys/quotas/rate-limit/one', body: { path: 'r-ssh/', rate: 1000.5, interval: 90, group_by: 'none' }, fill: { Rate: '5000' },
    create: ['/quotas', 'button Add a rate limit'], edit: ['/quotas', 'button one'], change: ['Rate', '2000', { rate: 2000 }] },
  { path: 'sys/quotas/lease-count/one', body: { path: 'r-ssh/', max_leases: 5 }, fill: { 'Max leases': '9' },
    create: ['/quotas', 'tab Lease limits', 'button Add a lease limit'], edit: ['/quotas', 'tab Lease limits', 'button one'], change: ['Max leases', '6', { max_leases: 6 }] },
  { path: 'sys/storage/raft/snapshot-auto/config/one', body: { storage_type: 'local', path_prefix: process.env.HOME + '/one', interval: '90h', retain: 3 }, fill: { 'Path prefix': process.env.HOME + '/other' },
    create: ['/cluster', 'tab Snapshots', 'button Add a local schedule'], edit: ['/cluster', 'tab Snapshots', 'button Edit one'], change: ['Retain', '4', { retain: 4 }] },
  { path: 'sys/quotas/config', body: { rate_limit_exempt_paths: ['sys/health'], enable_rate_limit_response_headers: false }, single: true,
    edit: ['/quotas', 'tab Settings'], change: ['Rate limit exempt paths', 'sys/leader', { rate_limit_exempt_paths: ['sys/leader'], absolute_rate_limit_exempt_paths: ['sys/leader'] }] },
  { path: 'sys/storage/raft/autopilot/configuration', body: { max_trailing_logs: 1000, last_contact_threshold: '10s' }, single: true,
    edit: ['/cluster', 'tab Nodes', 'button Autopilot…'], change: ['Last contact threshold', '11s', { last_contact_threshold: '11s' }] },
  { path: 'sys/config/cors', body: { allowed_origins: ['https://a.example'], allowed_headers: ['X-Custom'] },
    edit: ['/cluster', 'tab CORS'], change: ['Allowed origins', 'https://b.example', { allowed_origins: ['https://b.example'] }] },
  { path: 'sys/config/ui/headers/X-One', body: { values: ['a'] }, typed: 'x-one', label: 'Header', fill: { Values: 'b' }, create: ['/cluster', 'tab CORS', 'button Add a header'] },
  { path: 'sys/config/auditing/request-headers/x-one', body: { hmac: false }, typed: 'X-One', label: 'Header', create: ['/audit', 'tab Headers', 'button Record a header'] },
  { path: 'sys/policies/password/one', body: { policy: 'length = 12\nrule "charset" { charset = "01" }' }, create: ['/policies/passwords/create'] },
  { path: 'sys/namespaces/one', body: { custom_metadata: { a: 'b' } }, create: ['/namespaces', 'button Create namespace'] },
  { path: 'identity/mfa/login-enforcement/one', body: { mfa_method_ids: [method], auth_method_accessors: [accessor] }, tick: [/^Codes: records/, /^cert$/],
    create: ['/factors', 'tab Who needs one', 'button Add a rule'] },
  { path: `identity/mfa/method/totp/${method}`, body: { issuer: 'records', digits: 8, skew: 0, period: 45 },
    edit: ['/factors', 'button records'], change: ['Issuer', 'other', { issuer: 'other' }] },
  ...['entity', 'group'].map((of) => ({ path: `identity/${of}/name/one`, body: { metadata: { note: ' two\nlines=here ' } }, typed: 'One',
    create: ['/identity', `tab ${of === 'entity' ? 'Entities' : 'Groups'}`, `button Create ${of}`],
    edit: ['/identity', `tab ${of === 'entity' ? 'Entities' : 'Groups'}`, 'link one', ...(of === 'entity' ? ['button Edit policies'] : [])], change: ['Policies', 'b', { policies: ['b'] }] })),
  { path: 'secret/metadata/one', body: { custom_metadata: { note: ' spaced ' }, delete_version_after: '90m', cas_required: true }, first: ['secret/data/one', { data: { a: 'b' } }],
    edit: ['/secrets/secret%2F/show/one', 'tab Metadata', 'button Edit'], change: ['Versions to keep', '3', { max_versions: 3 }] },
]

/** Writes all records, calls `use` with them, and deletes them. */
export async function withRecords(use) {
  for (const [path, type] of Object.entries(engines)) await api('POST', `sys/mounts/${path}`, { type })
  for (const type of methods) await api('POST', `sys/auth/r-${type}`, { type })
  const { accessor } = (await api('GET', 'sys/auth/r-userpass')).data
  const all = records({ accessor, method: (await api('POST', 'identity/mfa/method/totp', { issuer: 'records' })).data.method_id })
  try {
    for (const { path, body, first } of all) {
      if (first) await api('POST', ...first)
      await api('POST', path, body)
    }
    await use(all)
  } finally {
    for (const { path, single } of all) if (!single && !/^(auth\/)?r-/.test(path)) await api('DELETE', path)
    for (const path of Object.keys(engines)) await api('DELETE', `sys/mounts/${path}`)
    for (const type of methods) await api('DELETE', `sys/auth/r-${type}`)
  }
}

/** Opens a form in a page that is loaded already: `clicks` are a role and a name each. */
export async function openForm(page, [path, ...clicks]) {
  await page.goto(new URL('/ui' + path, page.url()).href)
  await follow(page, clicks)
}

export async function follow(page, clicks) {
  for (const click of clicks) {
    const [, role, name] = /^(\S+) (.*)/.exec(click)
    await page.getByRole(role, { name, exact: true }).click()
  }
}

export const field = (page, label) => page.getByLabel(label, { exact: true }).and(page.locator('input, textarea')).filter({ visible: true })

/** Submits the form that has `input`. */
export const submit = (input) => input.locator('xpath=ancestor::form').locator('button[type=submit]').click()

/** Runs `test` for each record, and reports all failures together. */
export async function each(all, test) {
  const failures = []
  for (const record of all) await test(record).catch((e) => failures.push(`${record.path}: ${e.message}`))
  if (failures.length > 0) throw new Error(failures.join('\n'))
}
