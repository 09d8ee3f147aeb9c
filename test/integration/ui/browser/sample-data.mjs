// A cluster with one of everything, and a user with few rights in it. Steps create it in a namespace, or in the root.
import { api, nodes, open, setting } from './lib.mjs'

export const password = 'correct horse'

/** The rules of the user with few rights. She has the policy default too. */
const fewRights = `
path "ssh/sign/web"                     { capabilities = ["update"] }
path "totp/code/ada"                    { capabilities = ["read"] }
path "database/creds/reader"            { capabilities = ["read"] }
path "pki/issue/web"                    { capabilities = ["update"] }
path "transit/encrypt/k1"               { capabilities = ["update"] }
path "secret/data/teams/payments/*"     { capabilities = ["read", "create", "update"] }
path "secret/metadata/teams/payments/*" { capabilities = ["list", "read"] }
`

export const totpUrl = 'otpauth://totp/Example:ada?secret=GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ&issuer=Example'

const records = () => ({
  'sys/policies/acl/payments': { policy: fewRights },
  'auth/userpass/users/ada': { password, token_policies: ['payments'] },
  'secret/data/teams/payments/stripe': { data: { key: 'sk_first' } },
  'secret/data/teams/search/stripe-mirror': { data: { key: 'hidden' } },
  'ssh/config/ca': { generate_signing_key: true, key_type: 'ed25519' },
  'ssh/roles/web': { key_type: 'ca', allow_user_certificates: true, allowed_users: 'deploy', default_user: 'deploy', ttl: '1h' },
  'totp/keys/ada': { url: totpUrl },
  'database/config/shop': { plugin_name: 'postgresql-database-plugin', connection_url: setting.database.url, username: 'postgres', password: setting.database.password, allowed_roles: ['reader'] },
  'database/roles/reader': { db_name: 'shop', creation_statements: [`CREATE ROLE "{{name}}" WITH LOGIN PASSWORD '{{password}}'`], default_ttl: '1h' },
  'pki/root/generate/internal': { common_name: 'Example Root', issuer_name: 'root', key_type: 'ec', ttl: '700h' },
  'pki/roles/web': { allowed_domains: ['example.com'], allow_subdomains: true, key_type: 'ec', ttl: '24h' },
  'transit/keys/k1': {},
})

const engines = { secret: 'kv-v2', ssh: 'ssh', totp: 'totp', database: 'database', pki: 'pki', transit: 'transit' }

/** Creates it, and returns the function that removes it again. */
export async function createSampleData(namespace = '') {
  const prefix = namespace && namespace + '/'
  if (namespace) await api('POST', `sys/namespaces/${namespace}`, {})
  for (const [path, type] of Object.entries(engines)) await api('POST', `${prefix}sys/mounts/${path}`, { type })
  await api('POST', `${prefix}sys/auth/userpass`, { type: 'userpass' })
  for (const [path, body] of Object.entries(records())) await api('POST', prefix + path, body)
  return async () => {
    for (const path of Object.keys(engines)) await api('DELETE', `${prefix}sys/mounts/${path}`)
    await api('DELETE', `${prefix}sys/auth/userpass`)
  }
}

/** Wraps a step so that it runs with the sample data in each of these namespaces. */
export const withSampleData = (step, namespaces = ['']) => async (note) => {
  const removals = []
  try {
    for (const namespace of namespaces) removals.push(await createSampleData(namespace))
    await step(note)
  } finally {
    for (const remove of removals) await remove()
  }
}

/** Fills in the sign-in page as ada. */
export async function signInAsAda(page, secret = password) {
  await page.getByLabel('Method').selectOption('userpass')
  await page.getByLabel('Username').fill('ada')
  await page.getByLabel('Password', { exact: true }).fill(secret)
  await page.getByRole('button', { name: 'Sign in', exact: true }).click()
}

/** Opens the start page on a standby or the leader, and signs in as ada. */
export async function openAsAda(query = '') {
  const page = await open(`${nodes[1]}/ui/${query}`)
  await signInAsAda(page)
  await page.getByRole('heading', { name: 'What you can use' }).waitFor()
  return page
}

export const adaToken = async (prefix = '') => (await api('POST', `${prefix}auth/userpass/login/ada`, { password }, '')).auth.client_token
