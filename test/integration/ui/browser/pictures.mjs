// The manual's pictures. Each step first waits for what the manual says that its picture shows.
import { join } from 'node:path'
import { compareColumns } from './compare.mjs'
import { giveAccess } from './grant.mjs'
import { api, enter, lacksSecret, settled } from './lib.mjs'
import { setUpWithEngine } from './setup.mjs'
import { runSteps } from './steps.mjs'

const password = 'correct horse battery'
const secrets = {
  'dev/db': { username: 'shop', password: 'dev-password', port: '5432' },
  'staging/db': { username: 'shop', password: 'staging-password', port: '5432' },
  'prod/db': { username: 'shop', password: 'prod-password', port: '5432' },
  'dev/mail': { api_key: 'shared-mail-key', sender: 'dev@example.com' },
  'staging/mail': { api_key: 'staging-mail-key', sender: 'staging@example.com' },
  'prod/mail': { api_key: 'shared-mail-key' },
}
const secretPage = '/secrets/secret%2F/show/shop/prod/db'

let adaToken

async function addPerson(name, token_policies) {
  await api('POST', `auth/userpass/users/${name}`, { password, token_policies })
  return (await api('POST', `auth/userpass/login/${name}`, { password }, '')).auth.client_token
}

async function addSampleData() {
  await api('POST', 'sys/auth/userpass', { type: 'userpass' })
  await api('POST', 'sys/policies/acl/admin', { policy: 'path "*" { capabilities = ["create", "read", "update", "patch", "delete", "list", "sudo"] }' })
  adaToken = await addPerson('ada', ['admin'])
  await addPerson('mira', [])

  await api('POST', 'sys/auth/approle', { type: 'approle' })
  await api('POST', 'sys/policies/acl/shop-prod', { policy: 'path "secret/data/shop/prod/*" { capabilities = ["read"] }' })
  await api('POST', 'auth/approle/role/shop', { token_policies: ['shop-prod'] })

  for (const [path, data] of Object.entries(secrets)) await api('POST', `secret/data/shop/${path}`, { data }, adaToken)
}

const enterAsAda = (path) => enter(adaToken, path, { height: 700 })

async function takePicture(page, name) {
  await page.mouse.move(0, 0)
  await settled(page)
  await lacksSecret(page, secrets['prod/db'].password, `a password in the picture ${name}`)
  await page.screenshot({ path: join(process.env.PICTURES, `ui-${name}.png`) })
}

async function secret() {
  const page = await enterAsAda(secretPage)
  for (const key of Object.keys(secrets['prod/db'])) await page.getByText(key, { exact: true }).waitFor()
  await takePicture(page, 'secret')
}

async function access() {
  const folder = await enterAsAda('/secrets/secret%2F/list/shop/')
  await folder.getByRole('link', { name: 'prod/' }).waitFor()
  await giveAccess(folder, 'mira (userpass)', 'Editor')

  const page = await enterAsAda(`${secretPage}?tab=access`)
  await page.getByRole('row', { name: /mira.*Editor/ }).waitFor()
  await page.getByRole('row', { name: /application shop.*Viewer/ }).waitFor()
  await takePicture(page, 'access')
}

async function compare() {
  const page = await enterAsAda('/secrets/secret%2F/list/shop/')
  await compareColumns(page, ['dev/', 'staging/', 'prod/'])
  await page.getByText('Shared with prod').waitFor()
  await page.getByText('Missing', { exact: true }).waitFor()
  await takePicture(page, 'compare')
}

await runSteps(
  [['set up by the API', setUpWithEngine], ['add sample data', addSampleData]],
  [['a secret', secret], ['who has access', access], ['compare environments', compare]],
)
