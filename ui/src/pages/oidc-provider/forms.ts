import type { FormLayout } from '../../kit/Settings'
import { AssignmentsInput, ClientsInput, EntitiesInput, GroupsInput, KeyInput, ScopesInput } from './inputs'

// Every route of the OIDC provider keeps the fields that a write omits.

/** The type and key of a client cannot be changed after it is created. */
export const clientForm = (isNew: boolean): FormLayout => ({
  first: ['redirect_uris', 'assignments', 'client_type'],
  needs: ['redirect_uris', 'assignments'],
  skip: isNew ? ['name'] : ['name', 'client_type', 'key'],
  begin: { id_token_ttl: '24h', access_token_ttl: '24h' },
  hints: {
    redirect_uris: {
      title: 'Redirect URIs',
      description: 'The application’s callback URLs. A request’s redirect URI must match one of them exactly. For an HTTP loopback URL, the port may differ.',
      example: 'https://grafana.example.com/login/generic_oauth',
    },
    assignments: { description: 'Who may sign in. To allow only some people, first create an assignment.', input: AssignmentsInput },
    client_type: 'A confidential client gets a client secret. Choose public for a CLI or a browser app. You cannot change this later.',
    key: { title: 'Signing key', description: 'The key that signs the ID tokens. You cannot change this later.', input: KeyInput },
    id_token_ttl: 'Lifetime of ID tokens, at most the key’s verification TTL.',
    access_token_ttl: 'Lifetime of access tokens.',
  },
})

export const providerForm: FormLayout = {
  first: ['issuer', 'allowed_client_ids', 'scopes_supported'],
  skip: ['name'],
  begin: { allowed_client_ids: ['*'] },
  hints: {
    issuer: {
      description:
        'A URL that reaches the cluster no matter which node is active. The server appends the provider’s path to this URL. Leave empty to use the active node’s address, which changes after a failover.',
      example: 'https://vault.example.com:8200',
    },
    allowed_client_ids: { title: 'Allowed clients', description: 'The applications that may use this provider.', input: ClientsInput },
    scopes_supported: { title: 'Supported scopes', description: 'The scopes that applications may request, in addition to openid.', input: ScopesInput },
  },
}

export const assignmentForm: FormLayout = {
  first: ['group_ids', 'entity_ids'],
  skip: ['name'],
  hints: {
    group_ids: { title: 'Groups', description: 'All members of these groups may sign in.', input: GroupsInput },
    entity_ids: { title: 'Entities', description: 'These entities may sign in, even if they are not in the selected groups.', input: EntitiesInput },
  },
}

export const scopeForm: FormLayout = {
  first: ['description', 'template'],
  skip: ['name'],
  tall: (field) => field === 'template',
  begin: { template: '{\n  "name": {{identity.entity.name}},\n  "groups": {{identity.entity.groups.names}}\n}' },
  hints: {
    description: 'A note for administrators.',
    template: 'The claims, as a JSON object. Do not put quotes around a placeholder such as {{identity.entity.metadata.email}}.',
  },
}

export const keyForm: FormLayout = {
  first: ['algorithm', 'allowed_client_ids', 'rotation_period', 'verification_ttl'],
  skip: ['name'],
  begin: { allowed_client_ids: ['*'], rotation_period: '24h', verification_ttl: '24h' },
  hints: {
    algorithm: 'Every application supports RS256.',
    allowed_client_ids: { title: 'Allowed clients', description: 'The applications whose tokens this key may sign.', input: ClientsInput },
    rotation_period: 'How often the key pair is rotated.',
    verification_ttl: 'How long a public key stays published after a rotation.',
  },
}
