import { read } from '../../api/client'
import { type Collection, recordRows } from '../engines/records'

export const mount = 'identity/'

function collection(kind: string, rest: Omit<Collection, 'id' | 'one' | 'links'>): Collection {
  return {
    ...rest,
    id: `oidc/${kind}`,
    one: kind,
    links: {
      trail: [{ label: 'OIDC provider', link: { to: '/oidc', search: { tab: kind } } }],
      page: (name) => (name ? { to: '/oidc/$kind/edit/$name', params: { kind, name } } : { to: '/oidc/$kind/create', params: { kind } }),
    },
  }
}

export const clients = collection('client', {
  many: 'Clients',
  about: 'A client is an application, such as Grafana, whose users sign in with this server.',
  deleted:
    'Users will no longer be able to sign in to the application. The client ID and secret are lost. If you create the client again, it gets a different ID and secret.',
})

export const providers = collection('provider', {
  many: 'Providers',
  about: 'A provider defines an issuer URL, the allowed clients and the supported scopes.',
  deleted: 'Nobody can sign in to the applications that use this provider’s issuer URL. The provider’s access tokens stop working.',
  createNeeds: 'create or update',
  builtIn: 'default',
})

export const assignments = collection('assignment', {
  many: 'Assignments',
  about: 'An assignment lists the groups and entities that may sign in to a client.',
  deleted: 'The assignment’s list of groups and entities is lost. You cannot delete an assignment while a client uses it.',
  builtIn: 'allow_all',
})

export const scopes = collection('scope', {
  many: 'Scopes',
  about: 'A scope adds claims, such as a name or groups, to ID tokens. To use a scope, add it to a provider.',
  deleted: 'The scope’s claim template is lost. You cannot delete a scope while a provider uses it.',
})

export const keys = collection('key', {
  many: 'Keys',
  about: 'A key signs ID tokens, and is rotated automatically.',
  deleted: 'The private keys are lost, and the tokens that they signed can no longer be verified. You cannot delete a key while a client or role uses it.',
  createNeeds: 'create or update',
  builtIn: 'default',
})

export const clientRows = recordRows(mount, clients.id, (options) => read('identity/oidc/client', options))
export const providerRows = recordRows(mount, providers.id, (options) => read('identity/oidc/provider', options))

/** Whether the allowed_client_ids of a provider or key include a client. */
export const allowsClient = (allowed: string[], id: string) => allowed.includes('*') || allowed.includes(id)
