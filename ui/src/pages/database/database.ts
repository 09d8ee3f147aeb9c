import type { Fields } from '../../api/records'
import type { Collection } from '../engines/records'

export const connections: Collection = {
  id: 'config',
  many: 'Connections',
  one: 'connection',
  about: 'A database’s address, and the account that manages the database’s users.',
  deleted:
    'The server can no longer delete the users created through this connection. The leases of those users remain, and revocation fails until you create a connection with the same name.',
}
export const roles: Collection = {
  id: 'roles',
  many: 'Roles',
  one: 'role',
  about: 'A role defines the database users that are created on demand.',
  deleted: 'Database users that this role created remain until their leases expire.',
}
export const staticRoles: Collection = {
  id: 'static-roles',
  many: 'Static roles',
  one: 'static role',
  about: 'A static role rotates the password of an existing database user.',
  deleted: 'The database user keeps its current password, but you can no longer read that password here.',
}

export const isStatements = (name: string) => name.endsWith('_statements')

const aclRule = /^\s*\(?([~%&]|[+-][@a-z]|all(keys|commands|channels)\b)/i

/** SQL statements are separated by semicolons. In a Redis ACL rule, a semicolon would become part of the rule. */
const joinStatements = (all: string[]) => (all.some((s) => aclRule.test(s)) ? all : all.map((s, i) => (i < all.length - 1 ? terminate(s) : s))).join('\n')

/** Ends a SQL statement with a semicolon, on a line of its own if the last line may have a comment. */
const terminate = (sql: string) => (/(--|#).*$/.test(sql.trimEnd()) ? `${sql}\n;` : `${sql.replace(/;\s*$/, '')};`)

/** Converts what a read returns to the fields of a write. A list of statements becomes one string. */
export function toFields(data: Fields): Fields {
  const { connection_details, root_credentials_rotate_statements, ...rest } = data
  const all: Fields = { ...rest, ...(connection_details as Fields | undefined) }
  if (root_credentials_rotate_statements) all.root_rotation_statements = root_credentials_rotate_statements
  for (const [name, value] of Object.entries(all)) if (isStatements(name) && Array.isArray(value)) all[name] = joinStatements(value.map(String))
  return all
}

export const allowedRoles = (connection: Fields) => (Array.isArray(connection.allowed_roles) ? connection.allowed_roles.map(String) : [])

const globToRegExp = (glob: string) => new RegExp(`^${glob.replace(/[\\^$.+?()[\]{}|]/g, '\\$&').replace(/\*+/g, '.*')}$`)

export const allowsRole = (connection: Fields, role: string) => allowedRoles(connection).some((glob) => globToRegExp(glob).test(role))
