// The pages of the OIDC provider. The steps play the application, with only the values that the pages show.
import { createPublicKey, verify } from 'node:crypto'
import { confirm } from './confirmations.mjs'
import { checkNoComplaint, click, fact, fill, isGone, look, openFromStart, withNamespace } from './form-lib.mjs'
import { api, check, enter, equal, eventually, expect, keys, lacksSecret, nodes } from './lib.mjs'

const callback = `${nodes[0]}/ui/unwrap` // pages may not contact another origin

const tick = (page, name) => page.getByRole('checkbox', { name, exact: true }).check()
const getJson = async (url, options) => (await fetch(url, options)).json()

/** Creates a record from its tab. `complete` fills in the form. */
async function create(page, tab, kind, name, complete) {
  await page.getByRole('navigation', { name: 'Main' }).getByRole('link', { name: 'OIDC provider' }).click()
  await click(page, 'tab', tab)
  await click(page, 'link', `Create ${kind}`)
  await fill(page, { Name: name })
  await complete()
  await look(page, `oidc-create-${kind}`)
  await click(page, 'button', 'Create')
  await page.getByRole('heading', { name, level: 1 }).waitFor()
}

async function setUp(page) {
  await create(page, 'Assignments', 'assignment', 'staff', () => page.getByLabel('Add to groups').selectOption({ label: 'oidc-staff' }))
  await create(page, 'Scopes', 'scope', 'profile', async () => {})
  await create(page, 'Keys', 'key', 'apps', () => page.getByLabel('Algorithm').selectOption('RS512'))
  await click(page, 'button', 'Rotate…')
  await confirm(page, 'Rotate')
  await page.getByText('apps rotated.').waitFor()
  await create(page, 'Clients', 'client', 'grafana', async () => {
    await fill(page, { 'Redirect URIs': callback })
    await tick(page, 'staff')
    await page.getByText('more settings').click()
    await page.getByLabel('Signing key').selectOption('apps')
  })
  await create(page, 'Providers', 'provider', 'company', async () => {
    await fill(page, { Issuer: nodes[0] })
    await page.getByRole('checkbox', { name: 'All clients' }).uncheck()
    await tick(page, 'grafana')
    await tick(page, 'profile')
  })
  await look(page, 'oidc-provider')
  await page.getByRole('navigation', { name: 'Where this is' }).getByRole('link').click()
  await page.getByRole('row', { name: /company/ }).waitFor()
  await look(page, 'oidc-providers')
}

/** Opens the client through the search, and returns what its page tells the application. */
async function readSettings(page) {
  await page.keyboard.press('Control+k')
  await page.keyboard.type('grafana')
  await page.getByRole('option', { name: /oidc\/client\/grafana/ }).click()
  await page.getByLabel('Provider', { exact: true }).selectOption('company')
  await fact(page, 'Issuer URL').getByText('/company').waitFor()
  const { client_secret } = (await api('GET', 'identity/oidc/client/grafana')).data
  await lacksSecret(page, client_secret, 'the secret is not masked')
  await look(page, 'oidc-client')
  await click(page, 'button', 'Show the client secret')
  const [id, secret, issuer, discovery, scope] = await Promise.all(['Client ID', 'Client secret', 'Issuer URL', 'Discovery URL', 'Scopes'].map((label) => fact(page, label).innerText()))
  return { id, secret, issuer, discovery, scope }
}

/** Sends a signed-in person through the authorization endpoint, and returns the query that the application gets back. */
async function authorize(token, metadata, { id, scope }) {
  const page = await enter(token, '/')
  await page.goto(`${metadata.authorization_endpoint}?${new URLSearchParams({ client_id: id, redirect_uri: callback, response_type: 'code', scope, state: 's' })}`)
  await page.waitForURL((url) => url.pathname === '/ui/unwrap')
  const query = new URL(page.url()).searchParams
  await page.close()
  return query
}

/** Exchanges a code, verifies the ID token, and returns its claims. */
async function exchange(code, metadata, { id, secret }) {
  const body = new URLSearchParams({ grant_type: 'authorization_code', code, redirect_uri: callback, client_id: id, client_secret: secret })
  const tokens = await getJson(metadata.token_endpoint, { method: 'POST', body })
  check(tokens.id_token, `no ID token: ${JSON.stringify(tokens)}`)
  const parts = tokens.id_token.split('.')
  const [header, claims] = parts.slice(0, 2).map((part) => JSON.parse(Buffer.from(part, 'base64url')))
  const key = createPublicKey({ format: 'jwk', key: (await getJson(metadata.jwks_uri)).keys.find((k) => k.kid === header.kid) })
  check(verify('sha512', Buffer.from(`${parts[0]}.${parts[1]}`), key, Buffer.from(parts[2], 'base64url')), 'the signature is not RS512 by a published key')
  return claims
}

async function logIn(name) {
  await api('POST', `auth/oidc-people/users/${name}`, { password: 'correct horse' })
  const { auth } = await api('POST', `auth/oidc-people/login/${name}`, { password: 'correct horse' }, '')
  await api('POST', `identity/entity/id/${auth.entity_id}`, { name })
  return auth
}

/** An application is set up by clicking alone. A member of its assignment signs in to it, and another person cannot. */
export async function application() {
  await api('POST', 'sys/auth/oidc-people', { type: 'userpass' })
  const [member, other] = [await logIn('oidc-ada'), await logIn('oidc-eve')]
  await api('POST', 'identity/group/name/oidc-staff', { member_entity_ids: [member.entity_id] })
  try {
    const page = await enter(keys.root, '/')
    await setUp(page)
    const settings = await readSettings(page)
    const metadata = await getJson(settings.discovery)
    const { iss, aud, name, groups } = await exchange((await authorize(member.client_token, metadata, settings)).get('code'), metadata, settings)
    equal({ iss, aud, name, groups }, { iss: settings.issuer, aud: settings.id, name: 'oidc-ada', groups: ['oidc-staff'] }, 'claims')
    equal((await authorize(other.client_token, metadata, settings)).get('error'), 'access_denied', 'the error for a person without an assignment')

    await page.bringToFront()
    await page.getByRole('checkbox', { name: 'staff' }).uncheck()
    await click(page, 'button', 'Save')
    await page.getByText('this client has no assignment').waitFor()
    await page.getByRole('navigation', { name: 'Where this is' }).getByRole('link').click()
    await page.getByRole('row', { name: /grafana.*Nobody/ }).waitFor()
    await look(page, 'oidc-clients')
    await click(page, 'link', 'grafana')
    await click(page, 'button', 'Delete')
    await confirm(page, 'Delete', 'grafana')
    await page.waitForURL(/\/oidc\?tab=client$/)
    check(await isGone('identity/oidc/client/grafana'), 'the client is still there')
  } finally {
    for (const path of ['client/grafana', 'provider/company', 'key/apps', 'scope/profile', 'assignment/staff']) await api('DELETE', `identity/oidc/${path}`)
    for (const path of ['identity/group/name/oidc-staff', 'identity/entity/name/oidc-ada', 'identity/entity/name/oidc-eve', 'sys/auth/oidc-people']) await api('DELETE', path)
  }
}

/** A token with rights on one client reads its settings, with the secret masked, and edits it without any list. */
export async function fewRights() {
  const path = 'identity/oidc/client/team-app'
  await api('POST', path, { redirect_uris: [callback], assignments: ['allow_all'] })
  try {
    const before = (await api('GET', path)).data
    const reader = await openFromStart({ [path]: ['read'] }, 'identity/', 'team-app')
    await fact(reader, 'Issuer URL').getByText('/v1/identity/oidc/provider/default').waitFor()
    await fact(reader, 'Redirect URIs').waitFor()
    await lacksSecret(reader, before.client_secret, 'the secret is not masked')
    await reader.close()

    const owner = await openFromStart({ [path]: ['read', 'update'] }, 'identity/', 'team-app')
    await fill(owner, { 'Redirect URIs': 'https://app.example.com/callback' })
    await click(owner, 'button', 'Save')
    await owner.getByText('team-app saved.').waitFor()
    equal((await api('GET', path)).data, { ...before, redirect_uris: ['https://app.example.com/callback'] }, 'the client')
    await checkNoComplaint(owner)
  } finally {
    await api('DELETE', path)
  }
}

/** A client is created in the page's namespace, and its URLs name that. */
export const inNamespace = () => withNamespace('oidc-team', async () => {
  const page = await enter(keys.root, '/oidc?namespace=oidc-team')
  await click(page, 'link', 'Create client')
  await fill(page, { Name: 'cli', 'Redirect URIs': 'http://localhost:8000' })
  await tick(page, 'Everybody (allow_all)')
  await page.getByLabel('Client type').selectOption('public')
  await click(page, 'button', 'Create')
  await fact(page, 'Client secret').getByText('must use PKCE').waitFor()
  await eventually(async () => new URL(await fact(page, 'Issuer URL').innerText()).pathname, '/v1/oidc-team/identity/oidc/provider/default', 'the issuer')
  await expect(page).toHaveURL(`${nodes[0]}/ui/oidc/client/edit/cli?namespace=oidc-team`)
  await expect(fact(page, 'Client ID')).toHaveText((await api('GET', 'oidc-team/identity/oidc/client/cli')).data.client_id, { useInnerText: true })
})
