import { foldCase } from '../../../api/names'
import type { Identity } from '../../../api/session'
import type { Entity } from '../identity'

/** An alias, or a userpass user who has none yet. The path and type are empty if the auth method was disabled. */
export interface Login {
  name: string
  mount_accessor: string
  mount_path: string
  mount_type: string
}

/** A userpass user has no entity before the first sign-in. */
export interface Person {
  label: string
  logins: Login[]
  entity?: Entity
}

const humanMethods = ['userpass', 'ldap', 'oidc', 'github', 'okta', 'radius', 'saml']
export const isHumanMethod = (type = '') => humanMethods.includes(type)

/** The server does not distinguish people from applications, so the auth methods decide. */
export const isPerson = (logins: Login[]) => logins.length === 0 || logins.some((login) => isHumanMethod(login.mount_type))

/** Whether the login names a userpass user. As a path, an alias such as "ada/" or one with a Kelvin sign would reach somebody else. */
export const hasPassword = ({ name, mount_type }: Login) => mount_type === 'userpass' && !/^\s|\s$|^\.\.?$|[/\u0130\u03f4\u1e9e\u2126\u212a\u212b]/.test(name)

/** Logins that the UI cannot delete. Only a disabled entity keeps them out. */
export const externalLogins = (logins: Login[]) => logins.filter((login) => login.mount_path && login.mount_type !== 'userpass')

/** Whether the person has userpass users, and no other login at an enabled auth method. Deleting those users then deletes the entity too. */
export const hasOnlyPasswords = (logins: Login[]) => logins.some(hasPassword) && logins.every((login) => hasPassword(login) || !login.mount_path)

/** The name as userpass stores it. */
export const username = (login: Pick<Login, 'name'>) => foldCase(login.name)

export const userPath = (login: Login) => `${login.mount_path}users/${username(login)}`
export const unlockPath = (login: Login) => `sys/locked-users/${login.mount_accessor}/unlock/${username(login)}` as const
export const mountName = (login: Pick<Login, 'mount_path'>) => login.mount_path.replace(/^auth\/|\/$/g, '') || 'disabled method'

/** Tokens and enforcements keep the IDs of merged entities. */
export const entityIds = (entity?: Entity) => (entity ? [entity.id, ...(entity.merged_entity_ids ?? [])] : [])

export function sameLogins(a: Person, b: Person) {
  const keys = ({ entity, logins }: Person) => JSON.stringify([entityIds(entity), logins.map((login) => [login.mount_accessor, login.name])])
  return keys(a) === keys(b)
}

export function ownsToken({ entity, logins }: Person, token: { entity_id: string; path: string }) {
  if (entityIds(entity).includes(token.entity_id)) return true

  // The path has the name as it was typed.
  const name = token.path.slice(token.path.lastIndexOf('/') + 1)
  return logins.filter(hasPassword).some((login) => token.path === `${login.mount_path}login/${name}` && username({ name }) === username(login))
}

export const isSelf = (person: Person, who: Identity, namespace: string) =>
  who.home === namespace && ownsToken(person, { entity_id: who.entity, path: who.path })

/** The users who are not among the aliases. */
export function withoutAlias(users: Login[], aliases: Login[]) {
  const key = (login: Login) => `${login.mount_path} ${username(login)}`
  const known = new Set(aliases.map(key))
  return users.filter((user) => !known.has(key(user)))
}
