/** A column that summarizes a record. */
export interface Summary {
  head: string
  /** API fields, each with the label of its value. Empty fields are left out. */
  fields: Record<string, string>
  /** What it means if all of them are empty. */
  unset: string
}

const column = (head: string, fields: string | Summary['fields'], unset = 'not set'): Summary => ({
  head,
  fields: typeof fields === 'string' ? { [fields]: '' } : fields,
  unset,
})

const ttl = (field: string, max = 'max_ttl') => column('TTL', { [field]: '', [max]: 'max' }, 'default')
const rotation = column('Rotation', { rotation_period: 'every', rotation_schedule: '' })

const login = (bindings: Summary['fields'], unset?: string) => [
  column('Token policies', 'token_policies'),
  column('Bound to', { ...bindings, token_bound_cidrs: 'addresses' }, unset),
  column('Token TTL', { token_ttl: '', token_period: 'period' }, 'default'),
]

const jwt = login({ bound_subject: 'subject', bound_audiences: 'audiences', bound_claims: 'claims' })
const ldapAccount = [column('Account', { username: '', dn: 'DN' }), rotation]

/** The columns of each list, by the mount's type and the path of the list. */
export const summaries: Record<string, Summary[]> = {
  'auth/userpass/users': login({}, 'any address'),
  'auth/kubernetes/role': login({
    bound_service_account_names: 'service accounts',
    bound_service_account_namespaces: 'namespaces',
    bound_service_account_namespace_selector: 'namespace selector',
    audience: 'audience',
  }),
  'auth/jwt/role': jwt,
  'auth/oidc/role': jwt,
  'auth/approle/role': login({ bind_secret_id: 'a secret ID', secret_id_bound_cidrs: 'login from' }),
  'auth/cert/certs': login(
    {
      allowed_names: 'names',
      allowed_common_names: 'common names',
      allowed_dns_sans: 'DNS names',
      allowed_email_sans: 'emails',
      allowed_uri_sans: 'URIs',
      allowed_organizations: 'organizations',
      allowed_organizational_units: 'units',
      required_extensions: 'extensions',
    },
    'any certificate that it trusts',
  ),
  'auth/ldap/groups': [column('Policies', 'policies')],
  'auth/ldap/users': [column('Policies', 'policies'), column('Groups', 'groups')],
  'auth/github/map/teams': [column('Policies', 'value')],
  'auth/github/map/users': [column('Policies', 'value')],
  'auth/token/roles': [
    column('Allowed policies', { allowed_policies: '', allowed_policies_glob: 'matching' }),
    column('Disallowed policies', { disallowed_policies: '', disallowed_policies_glob: 'matching' }),
    column('Bound to', { allowed_entity_aliases: 'aliases', token_bound_cidrs: 'addresses' }),
  ],
  'database/config': [column('Plugin', 'plugin_name'), column('Allowed roles', 'allowed_roles')],
  'database/roles': [column('Connection', 'db_name'), ttl('default_ttl')],
  'database/static-roles': [column('Connection', 'db_name'), column('User', 'username'), rotation],
  'kubernetes/roles': [
    column('Acts as', { service_account_name: 'service account', kubernetes_role_name: 'role' }, 'a generated role'),
    column('Namespaces', { allowed_kubernetes_namespaces: '', allowed_kubernetes_namespace_selector: 'selector' }),
    ttl('token_default_ttl', 'token_max_ttl'),
  ],
  'ldap/static-role': ldapAccount,
  'openldap/static-role': ldapAccount,
  'pki/roles': [
    column('Domains', { allow_any_name: 'any name', allowed_domains: '', allow_subdomains: 'subdomains allowed' }),
    column('Issuer', 'issuer_ref'),
    ttl('ttl'),
  ],
  'ssh/roles': [column('Allows', { allowed_users: 'users', default_user: 'default user', allowed_domains: 'domains', cidr_list: 'addresses' }), ttl('ttl')],
}
