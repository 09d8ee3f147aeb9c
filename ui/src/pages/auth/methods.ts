import { queryOptions, useQuery } from '@tanstack/react-query'
import { list, readFields } from '../../api/client'
import { isMissing } from '../../api/errors'
import { mounts, type Need } from '../../api/queries'
import { isAbsent } from '../../api/records'
import type { Hints } from '../../api/schema'
import { MappedPolicies } from './MappedPolicies'

/** Something that a method keeps by name; `deleted` says what deleting one does, if that differs from deleting a role. */
export interface Items {
  path: string
  param: string
  one: string
  many: string
  first: string[]
  /** What a new one cannot do without. */
  needs?: string[]
  createNeeds?: Need
  deleted?: string
  /** The hint of the name field. */
  nameHint?: string
  hints?: Hints
}
/** What a type of method has. `settings` are those of its configuration that are shown at once; `merges`: a write leaves alone what it does not name; `login`: a test logs in with a role and a token. */
export interface Kind {
  about: string
  config?: boolean
  settings?: string[]
  merges?: boolean
  items?: Items[]
  login?: boolean
}

/** Fields that take one of a few values. */
const hints: Hints = {
  token_type: { enum: ['default', 'service', 'batch'] },
  alias_name_source: { enum: ['serviceaccount_uid', 'serviceaccount_name'] },
  role_type: { enum: ['oidc', 'jwt'] },
  bound_claims_type: { enum: ['string', 'glob'] },
  callback_mode: { enum: ['client', 'direct'] },
}

const role = (first: string[], needs: string[] = []): Items => ({ path: 'role', param: '{name}', one: 'role', many: 'roles', first, needs, hints })
const roles = (first: string[], needs: string[]) => [role(first, needs)]

/** A GitHub team or user, with the policies that it gets. */
const mapping = (one: string, nameHint: string, deleted: string): Items => ({
  path: `map/${one}s`,
  param: '{key}',
  one,
  many: `${one}s`,
  first: ['value'],
  needs: ['value'],
  hints: { value: { title: 'Policies', input: MappedPolicies } },
  nameHint,
  deleted,
})

export const kinds: Record<string, Kind> = {
  kubernetes: {
    about: 'Pods sign in with their service account token.',
    config: true,
    settings: ['kubernetes_host', 'kubernetes_ca_cert', 'token_reviewer_jwt'],
    login: true,
    items: roles(
      ['bound_service_account_names', 'bound_service_account_namespaces', 'audience', 'alias_name_source'],
      ['bound_service_account_names', 'bound_service_account_namespaces'],
    ),
  },
  jwt: {
    about: 'Applications sign in with a JWT from a trusted issuer.',
    config: true,
    settings: ['oidc_discovery_url', 'oidc_discovery_ca_pem', 'jwks_url', 'jwks_ca_pem', 'jwt_validation_pubkeys', 'bound_issuer', 'default_role'],
    login: true,
    items: roles(['role_type', 'user_claim', 'bound_audiences', 'bound_subject', 'bound_claims', 'groups_claim'], ['user_claim']),
  },
  oidc: {
    about: 'People sign in through an identity provider.',
    config: true,
    settings: ['oidc_discovery_url', 'oidc_discovery_ca_pem', 'oidc_client_id', 'oidc_client_secret', 'default_role'],
    items: roles(['role_type', 'user_claim', 'allowed_redirect_uris', 'oidc_scopes', 'bound_claims', 'groups_claim'], ['user_claim', 'allowed_redirect_uris']),
  },
  approle: {
    about: 'Applications sign in with a role ID and a secret ID.',
    items: [{ ...role(['bind_secret_id', 'secret_id_ttl', 'secret_id_num_uses']), param: '{role_name}' }],
  },
  userpass: {
    about: 'People sign in with a username and password.',
    items: [
      {
        path: 'users',
        param: '{username}',
        one: 'user',
        many: 'users',
        first: ['password'],
        needs: ['password'],
        hints,
        deleted: 'The user’s tokens, leases and unopened links are revoked. Their entity and second factors are deleted too, unless they have another login.',
      },
    ],
  },
  ldap: {
    about: 'People sign in with the password that they have in a directory, such as OpenLDAP or Active Directory.',
    config: true,
    merges: true,
    settings: ['url', 'certificate', 'binddn', 'bindpass', 'userdn', 'userattr', 'groupdn', 'groupfilter', 'token_policies', 'token_ttl'],
    items: [
      {
        path: 'groups',
        createNeeds: 'create or update',
        param: '{name}',
        one: 'group',
        many: 'groups',
        first: ['policies'],
        deleted: 'The group’s members can still sign in, but lose its policies at once.',
      },
      {
        path: 'users',
        createNeeds: 'create or update',
        param: '{username}',
        one: 'user',
        many: 'users',
        first: ['policies', 'groups'],
        deleted: 'The user’s tokens and leases are revoked. They can still sign in, but no longer get the policies and groups that are set here.',
      },
    ],
  },
  github: {
    about: 'Members of a GitHub organization sign in with a personal access token.',
    config: true,
    merges: true,
    settings: ['organization', 'organization_id', 'base_url', 'token_policies', 'token_ttl', 'token_max_ttl'],
    items: [
      mapping(
        'team',
        'The team’s slug, as in its URL on GitHub. Enter “default” to match every member of the organization.',
        'The team’s members can still sign in, but lose its policies at once.',
      ),
      mapping('user', 'The username on GitHub.', 'The user’s tokens and leases are revoked. They can still sign in, but no longer get these policies.'),
    ],
  },
  cert: {
    about: 'Clients sign in with a TLS certificate.',
    config: true,
    merges: true,
    items: [
      {
        path: 'certs',
        createNeeds: 'create or update',
        param: '{name}',
        one: 'certificate',
        many: 'certificates',
        needs: ['certificate'],
        hints,
        first: ['certificate', 'display_name', 'allowed_common_names', 'allowed_dns_sans'],
      },
    ],
  },
  token: {
    about: 'This method creates tokens from existing tokens. It cannot be disabled.',
    items: [
      {
        path: 'roles',
        param: '{role_name}',
        one: 'role',
        many: 'roles',
        first: ['allowed_policies', 'disallowed_policies', 'orphan', 'renewable', 'token_period'],
      },
    ],
  },
}
/** What the tokens of nearly every role are; the fields of all of them that are shown at once. */
export const tokenFields = ['token_policies', 'token_ttl', 'token_max_ttl']

export function useMethod(at: string) {
  const { data, error } = useQuery(mounts)
  const mount = data?.auth[`${at}/`]
  return { mount, kind: mount && (kinds[mount.type] ?? { about: mount.description }), loading: !data, error }
}

/** What is at a path below auth/; null where nothing is. */
export const settings = (path: string) =>
  queryOptions({
    queryKey: ['auth', path],
    queryFn: async ({ signal }) => {
      try {
        const { data } = await readFields(path, { signal })
        return isAbsent(path, data) ? null : data
      } catch (e) {
        if (isMissing(e)) return null
        throw e
      }
    },
  })
export const itemNames = (path: string) => queryOptions({ queryKey: ['auth', path, 'names'], queryFn: ({ signal }) => list(path, { signal }) })
