/** The display name and metadata of a token. */
export interface Login {
  displayName?: string
  metadata?: Record<string, string> | null
  /** The API path at which the token was created. */
  path?: string
}

/** Auth methods by path, such as "userpass/". A viewer may know only some of them. */
type Methods = Record<string, { type: string }>

/** These methods put a user's name in the display name. */
const userMethods = ['userpass', 'ldap', 'github', 'oidc', 'jwt']

/** A mount as it appears at the start of a display name. */
const flatten = (mount: string) => mount.replaceAll('/', '-')

/** Whether a token was created by another token, whose holder chose its metadata and the rest of its name. */
export const isCreatedToken = (displayName = '') => /^token(-|$)/.test(displayName)

/** Such a token inherits its creator's entity, but an application usually holds it. */
export const isNamedToken = (displayName = '') => displayName.startsWith('token-')

/** Names a login as labelOf names its entity: "userpass-ada" becomes "ada (userpass)". If in doubt, it returns the display name. */
export function actorName({ displayName = '', metadata, path = '' }: Login, methods: Methods = {}): string {
  if (isCreatedToken(displayName)) return displayName

  const loginMount = /^auth\/(.+?)\/(login(\/|$)|oidc\/callback$)/.exec(path)?.[1]
  const candidates = loginMount ? [loginMount] : Object.keys(methods).map((mount) => mount.slice(0, -1))
  const mounts = candidates.filter((mount) => `${displayName}-`.startsWith(`${flatten(mount)}-`))
  const label = (name: string, prefix: string) => `${name} (${mounts.find((mount) => flatten(mount) === prefix) ?? prefix})`
  const labelBySuffix = (name: string, suffix: string) => (displayName.endsWith(suffix) ? label(name, displayName.slice(0, -suffix.length)) : displayName)

  const [mount] = mounts
  const isUserMethod = mounts.length === 1 && userMethods.includes(methods[`${mount}/`]?.type ?? '')
  const { role, role_name, username, service_account_namespace: namespace, service_account_name: account } = metadata ?? {}

  // AppRole comes first, because the creator of a secret ID can set every other key.
  if (role_name && displayName && !isUserMethod) return label(role_name, displayName)
  if (account && !isUserMethod) return labelBySuffix(`${namespace}/${account}`, `-${namespace}-${account}`)
  // With a role, the username is a JWT claim, which need not be the login name.
  if (username && !role) return labelBySuffix(username, `-${username}`)

  const isMountCertain = isUserMethod || !!loginMount
  if (mount && isMountCertain && displayName.length > mount.length) return label(displayName.slice(mount.length + 1), mount)

  // With a second hyphen, it is unclear where the mount ends.
  const [prefix = '', name, ...rest] = displayName.split('-')
  const isAtDefaultMount = mounts.length === 0 && rest.length === 0 && userMethods.includes(prefix)
  return name && isAtDefaultMount ? label(name, prefix) : displayName
}
