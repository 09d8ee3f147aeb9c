import { at, type Kv } from '../secrets/kv'

export interface Source {
  kv: Kv
  path: string
  /** Empty if the user may not read the secret. */
  keys: string[]
  /** The server's namespace. */
  namespace: string
}

/** How an application in Kubernetes gets a secret. */
export interface Application {
  namespace: string
  serviceAccount: string
  /** A new role's policy has the same name. */
  role: string
  /** The auth method's path, without auth/. */
  mount: string
  audience: string
  /** The name of the VaultSecret and its Secret. */
  name: string
  address: string
  /** NAMESPACE/NAME of the VaultAuth with which the operator writes policies and roles. */
  vaultAuth: string
}

/** Converts text to a name that Kubernetes accepts (RFC 1123). */
export const kubeName = (text: string) =>
  text
    .toLowerCase()
    .replace(/[^a-z0-9]+/g, '-')
    .slice(-63)
    .replace(/^-|-$/g, '') || 'secret'

const isLabel = (text: string) => /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/.test(text)
const isName = (text: string) => text.length <= 253 && text.split('.').every((part) => /^[a-z0-9]([a-z0-9-]*[a-z0-9])?$/.test(part))

export type Problems = Partial<Record<keyof Application, string>>

/** Besides what Kubernetes would refuse, this refuses "*" and ",", with which a role would admit other service accounts. */
export function validate(app: Application, isNew: boolean): Problems {
  const nameRule = 'Use lowercase letters, digits and inner hyphens.'
  const [, authNamespace = '', authName = ''] = /^(.*)\/(.*)$/.exec(app.vaultAuth) ?? []
  return {
    ...(!isLabel(app.namespace) && { namespace: `${nameRule} The limit is 63 characters.` }),
    ...(!isName(app.serviceAccount) && { serviceAccount: nameRule }),
    ...(!(isNew ? isName(app.role) : app.role) && { role: nameRule }),
    ...(!isName(app.name) && { name: nameRule }),
    ...(app.mount.split('/').includes('') && { mount: 'Enter a path without outer slashes, such as kubernetes.' }),
    ...(!/^https?:\/\/[^\s?#@]+$/.test(app.address) && { address: 'Enter a URL that starts with http:// or https://, without “?”, “#” or “@”.' }),
    ...(/^https?:\/\/[^/]+\/(ui|v1)(\/|$)/.test(app.address) && { address: 'Omit the path, such as /ui/.' }),
    ...(!(isLabel(authNamespace) && isName(authName)) && { vaultAuth: 'Enter NAMESPACE/NAME.' }),
  }
}

/** Whether a policy would read the secret's path as a wildcard or a template. Policies cannot escape those. */
export const isPattern = ({ kv, path }: Source) => /\*$|\+\*|(^|\/)\+(\/|$)|\{\{/.test(at.data(kv, path))

/** The Kubernetes namespace of a secret below secret/apps/NAMESPACE/. */
export function appsNamespace({ kv, path, namespace }: Source) {
  const [, name = ''] = /^apps\/([^/]+)\/./.exec(path) ?? []
  return kv.mount === 'secret/' && kv.v2 && !namespace && isLabel(name) ? name : undefined
}

/** Whether a role's subject is a selector or an abbreviated list, which can include any service account. */
export const isOpenEnded = (subject: string) => /[^\w./*-]/.test(subject)

/** Whether a role's subject, such as "team-*", can include the service account. */
export const mayAdmit = (subject: string, app: Pick<Application, 'namespace' | 'serviceAccount'>) =>
  isOpenEnded(subject) || new RegExp(`^${subject.replaceAll('.', '\\.').replace(/\*+/g, '.*')}$`).test(`${app.namespace}/${app.serviceAccount}`)

export const rolePath = (app: Pick<Application, 'mount' | 'role'>) => `auth/${app.mount}/role/${app.role}`

export const roleFields = (app: Application) => ({
  bound_service_account_namespaces: [app.namespace],
  bound_service_account_names: [app.serviceAccount],
  audience: app.audience,
  token_policies: [app.role],
  token_ttl: '1h',
  token_max_ttl: '4h', // a renewal does not ask Kubernetes, so a token outlives its namespace by this long
})
