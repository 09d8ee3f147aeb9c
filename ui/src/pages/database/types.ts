import type { Fields } from '../../api/records'

// The server describes the fields of all database types in one schema. This file says which of them belong to which type.

export interface DatabaseType {
  label: string
  /** The plugin_name of a new connection. */
  plugin: string
  /** Matches the built-in names of this type, and no name of a registered plugin. */
  names: RegExp
  /** The required fields of a connection. */
  needs: string[]
  /** The fields of a connection that are shown at once. */
  first: string[]
  /** Its fields of connections and roles that some other type lacks. */
  own: string[]
  /** Initial values of a new connection. */
  connection: Fields
  /** Example creation_statements of a new role. */
  creation: string
  /** Hints for fields of a role that the server describes for SQL. */
  roleHints?: Record<string, string>
}

const account = ['username', 'password', 'allowed_roles']
const sql = [
  'connection_url',
  'max_open_connections',
  'max_idle_connections',
  'max_connection_lifetime',
  'disable_escaping',
  'tls_ca',
  'root_rotation_statements',
  'revocation_statements',
  'rollback_statements',
  'renew_statements',
  'rotation_statements',
]

const postgresql: DatabaseType = {
  label: 'PostgreSQL',
  plugin: 'postgresql-database-plugin',
  names: /^postgresql-database-plugin$/,
  needs: ['connection_url'],
  first: ['connection_url', ...account],
  own: [...sql, 'password_authentication', 'tls_certificate', 'private_key'],
  connection: { connection_url: 'postgresql://{{username}}:{{password}}@db.example.com:5432/postgres?sslmode=verify-full' },
  creation: `CREATE ROLE "{{name}}" WITH LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}';\nGRANT SELECT ON ALL TABLES IN SCHEMA public TO "{{name}}"`,
}

export const databaseTypes: DatabaseType[] = [
  postgresql,
  {
    label: 'MySQL or MariaDB',
    plugin: 'mysql-database-plugin',
    names: /^mysql(-aurora|-rds|-legacy)?-database-plugin$/,
    needs: ['connection_url'],
    first: ['connection_url', ...account],
    own: [...sql, 'tls_certificate_key', 'tls_server_name', 'tls_skip_verify'],
    connection: { connection_url: '{{username}}:{{password}}@tcp(db.example.com:3306)/?tls=true' },
    creation: `CREATE USER '{{name}}'@'%' IDENTIFIED BY '{{password}}';\nGRANT SELECT ON app.* TO '{{name}}'@'%'`,
  },
  {
    label: 'Redis or Valkey',
    plugin: 'redis-database-plugin',
    names: /^(redis|valkey)-database-plugin$/,
    needs: ['host', 'port', 'username', 'password'],
    first: ['host', 'port', ...account, 'tls'],
    own: ['host', 'port', 'tls', 'insecure_tls', 'ca_cert', 'tls_certificate', 'private_key', 'persistence_mode', 'single_node'],
    connection: { port: 6379 },
    creation: '["~app:*", "+@read"]',
    roleHints: {
      creation_statements:
        'ACL rules of the user: a JSON list, or one rule per line. If this is empty, the user can read every key. Enter [] to grant nothing.',
    },
  },
]

export const defaultType = postgresql

export const typeOf = (plugin: unknown) => databaseTypes.find((t) => t.names.test(String(plugin)))

const neverShown = ['name', 'plugin_name', 'plugin_version', 'auth_type', 'service_account_json', 'credential_type', 'credential_config']

/** The fields that forms omit for a type. If the type is unknown, they show the fields of all types. */
export const hiddenFields = (type?: DatabaseType) => [...neverShown, ...databaseTypes.flatMap((t) => t.own).filter((f) => type && !type.own.includes(f))]
