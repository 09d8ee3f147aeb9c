// The defaults of the create forms work together: each step fills in only what has no default, up to the first use.
// database.mjs, external-services.mjs, totp.mjs, oidc-provider.mjs, access.mjs and auth-methods.mjs cover the other engines and auth methods.
import { X509Certificate } from 'node:crypto'
import { field, openForm } from './form-fixtures.mjs'
import { click, fill, look, snippet, withMount } from './form-lib.mjs'
import { api, check, enter, equal, keys, setting } from './lib.mjs'

const certificate = async (page) => new X509Certificate(await snippet(page, 'Certificate'))
const daysLeft = ({ validTo }) => Math.round((Date.parse(validTo) - Date.now()) / 86_400_000)
const limitInDays = async (mount) => (await api('GET', `sys/mounts/${mount}/tune`)).data.max_lease_ttl / 86_400

async function issueFrom(page, mount, ca) {
  await click(page, 'link', `${mount}/`)
  await click(page, 'link', 'Create role')
  await fill(page, { Name: 'web', 'Allowed domains': 'example.com' })
  await click(page, 'button', 'Create')
  await fill(page, { 'Common name': 'app.example.com' })
  await click(page, 'button', 'Issue')
  check((await certificate(page)).verify(ca.publicKey), `the CA of ${mount} did not sign the certificate`)
  const issues = (common_name) => api('POST', `${mount}/issue/web`, { common_name }).then(() => true, () => false)
  equal([await issues('example.com'), await issues('*.example.com')], [true, false], 'the domain itself, and a wildcard')
}

export const pki = () => withMount('d-root', 'pki', () => withMount('d-int', 'pki', async () => {
  const page = await enter(keys.root, '/secrets/d-root%2F/show/root')
  await fill(page, { 'Common name': 'Root' })
  await look(page, 'defaults-root')
  await click(page, 'button', 'Create')
  const root = await certificate(page)
  equal(daysLeft(root), 3650, 'days of the root')
  await issueFrom(page, 'd-root', root)

  await openForm(page, ['/secrets/d-int%2F/show/intermediate'])
  await fill(page, { 'Common name': 'Intermediate' })
  await click(page, 'button', 'Generate CSR')
  await page.getByLabel('Sign with').selectOption({ label: 'root in d-root/' })
  await click(page, 'button', 'Sign and import')
  const intermediate = await certificate(page)
  equal([daysLeft(intermediate), await limitInDays('d-root')], [1825, 32], 'days of the intermediate, and the limit of its signer')
  await issueFrom(page, 'd-int', intermediate)
}))

/** The full lifetime needs no right to tune the engine. A policy that denies not_after keeps the limit, and the page says so. */
export const pkiLimit = () => withMount('d-limit', 'pki', async () => {
  for (const [restriction, days] of [['', 3650], ['denied_parameters = { not_after = [] }', 32]]) {
    await api('POST', 'sys/policies/acl/creator', { policy: `path "d-limit/*" {\n capabilities = ["update"]\n ${restriction}\n}` })
    const { auth } = await api('POST', 'auth/token/create', { policies: ['creator'] })
    const page = await enter(auth.client_token, '/secrets/d-limit%2F/show/root')
    await fill(page, { 'Common name': `Root ${days}`, TTL: '87600.5h' })
    await click(page, 'button', 'Create')
    if (restriction) await page.getByText('was shortened').waitFor()
    equal([daysLeft(await certificate(page)), await limitInDays('d-limit')], [days, 32], 'days of the root, and the limit')
  }
})

export const ssh = () => withMount('d-ssh', 'ssh', async () => {
  await api('POST', 'd-ssh/config/ca', { key_type: 'ed25519' })
  const page = await enter(keys.root, '/secrets/d-ssh%2F/show/roles')
  await fill(page, { Name: 'web' })
  await click(page, 'button', 'Create')
  await page.getByText('This field is required.').waitFor()
  await field(page, 'Allowed users').fill('ubuntu')
  await click(page, 'button', 'Create')
  await click(page, 'tab', 'Issue a key')
  await click(page, 'button', 'Issue')
  await page.getByText('Your certificate').waitFor()
})

export async function logins() {
  const page = await enter(keys.root, '/auth')
  const { config, jwt } = setting.kubernetes
  for (const [type, settings, role, token] of [
    ['jwt', { 'Public keys': setting.jwt.key }, { 'User claim': 'sub', 'Allowed audiences': 'strongroom' }, setting.jwt.token],
    ['kubernetes', { 'Kubernetes host': config.kubernetes_host, 'Kubernetes CA certificate': config.kubernetes_ca_cert, 'Reviewer token': config.token_reviewer_jwt },
      { 'Service accounts': 'default', 'Kubernetes namespaces': 'app' }, jwt],
  ]) {
    await api('POST', `sys/auth/d-${type}`, { type })
    await openForm(page, [`/auth/d-${type}`, 'tab Configuration'])
    await fill(page, settings)
    await click(page, 'button', 'Save configuration')
    await page.getByText('Configuration saved').waitFor()
    await openForm(page, [`/auth/d-${type}/role/create`])
    await fill(page, { Name: 'app', ...role })
    await click(page, 'button', 'Create')
    await page.getByText('app saved.').waitFor()
    const { auth } = await api('POST', `auth/d-${type}/login`, { role: 'app', jwt: token }, '')
    await api('DELETE', `identity/entity/id/${auth.entity_id}`)
    await api('DELETE', `sys/auth/d-${type}`)
  }
}
