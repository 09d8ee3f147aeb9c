// A new cluster, as its administrator first sees it.
import { click } from './form-lib.mjs'
import { absent, api, both, button, check, enter, equal, expect, keys, retype, setting, settled, tokenWith } from './lib.mjs'
import { noRawError } from './raw-output.mjs'

/** Every link of the start page and the menu opens without an error, and enabling an audit device takes no typing. */
export async function links(note) {
  const page = await enter(keys.root, '/')
  await page.getByRole('heading', { name: 'Next steps' }).waitFor()
  await page.getByRole('link', { name: 'Manage audit devices' }).waitFor()
  await noRawError(page)
  await both(page, 'first-day')
  const hrefs = await page.locator('main a, nav[aria-label="Main"] a').evaluateAll((all) => [...new Set(all.map((a) => a.getAttribute('href')))])
  check(hrefs.length > 12, `only ${hrefs.length} links`)
  for (const href of hrefs) {
    await page.locator(`a[href="${href}"]`).last().click()
    await noRawError(page)
    await click(page, 'link', 'Start')
  }
  note(`${hrefs.length} links`)

  await click(page, 'link', 'Manage audit devices')
  await click(page, 'button', 'Enable device')
  await page.locator('input[value$="/audit.log"]').waitFor()
  await both(page, 'first-audit-device')
  await click(page, 'button', 'Enable')
  await page.getByText('file/ enabled.').waitFor()
  await click(page, 'tab', 'Log')
  await page.getByRole('region', { name: 'Audit records' }).waitFor()
  await noRawError(page)
  await api('DELETE', 'sys/audit/file')
}

/** A connection and a role with the forms' defaults lead to credentials. */
export async function databaseRole() {
  await api('POST', 'sys/mounts/first-db', { type: 'database' })
  await api('POST', 'first-db/config/shop', { plugin_name: 'postgresql-database-plugin', connection_url: setting.database.url, username: 'postgres', password: setting.database.password, allowed_roles: ['other'] })
  const page = await enter(keys.root, '/secrets/first-db%2F/show/roles')
  await page.getByLabel('Name', { exact: true }).fill('reader')
  await page.getByText('does not allow the role reader yet').waitFor()
  await expect(page.getByLabel('Connection', { exact: true }), 'the connection').toHaveValue('shop')
  await both(page, 'database-role-not-allowed')
  await click(page, 'button', 'Create')
  await page.getByRole('heading', { name: 'reader', level: 1 }).waitFor()
  await click(page, 'button', 'Allow this role')
  await page.getByText('does not allow the role').waitFor({ state: 'detached' })
  await click(page, 'button', 'Get credentials')
  await page.getByRole('button', { name: 'Show the password' }).waitFor()
  equal((await api('GET', 'first-db/config/shop')).data.allowed_roles, ['other', 'reader'], 'the allowed roles')
  await api('DELETE', 'sys/mounts/first-db')
}

/** Disabling an engine names the leases that the database refuses to revoke. */
export async function leftLeases() {
  await api('POST', 'sys/mounts/left-db', { type: 'database' })
  await api('POST', 'left-db/config/shop', { plugin_name: 'postgresql-database-plugin', connection_url: setting.database.url, username: 'postgres', password: setting.database.password, allowed_roles: '*' })
  await api('POST', 'left-db/roles/reader', { db_name: 'shop', creation_statements: 'CREATE ROLE "{{name}}"', revocation_statements: 'SELECT 1/0' })
  const lease = (await api('GET', 'left-db/creds/reader')).lease_id
  const page = await enter(keys.root, '/secrets')
  await click(page, 'button', 'More about left-db/')
  await click(page, 'menuitem', 'Disable…')
  await page.getByLabel('Type left-db to confirm').fill('left-db')
  await page.getByRole('alertdialog').getByRole('button', { name: 'Disable' }).click()
  await page.getByText(lease).waitFor()
  await both(page, 'engine-left-leases')
  await api('PUT', 'sys/leases/revoke-force/left-db')
}

export async function hints() {
  const mounts = ['first', 'a', 'b', 'c', 'd'] // the list of engines has a filter from six on
  for (const path of mounts) await api('POST', `sys/mounts/${path}`, { type: 'kv-v2' })
  const page = await enter(keys.root, '/secrets')
  await page.getByLabel('Filter engines').fill('first')
  await page.keyboard.press('Enter')
  await click(page, 'link', 'Create secret')
  await click(page, 'button', 'Add a key')
  await page.keyboard.type('second')
  await expect(page.getByLabel('Key 2'), 'the new key').toHaveValue('second')

  const editor = await enter(keys.root, '/policies/create')
  await editor.getByLabel('Name', { exact: true }).fill('first')
  await retype(editor.getByLabel('Text of the policy'), 'path "first/longhorn-r2" { capabilities = ["read"] }')
  await editor.getByText('Did you mean first/data/longhorn-r2?').waitFor()
  await both(editor, 'policy-hint')
  await click(editor, 'button', 'Use this path')
  await click(editor, 'button', 'Create')
  await editor.getByRole('heading', { name: 'first', level: 1 }).waitFor()
  equal((await api('GET', 'sys/policies/acl/first')).data.policy, 'path "first/data/longhorn-r2" { capabilities = ["read"] }', 'the policy')
  for (const path of mounts) await api('DELETE', `sys/mounts/${path}`)
}

/** A new namespace is as empty as a new server. */
export async function firstEngine() {
  const enable = (page) => button(page, 'Enable KV at secret/')
  await api('POST', 'sys/namespaces/fresh', {})

  const narrow = await enter(await tokenWith({ 'fresh/sys/mounts/*': ['create', 'update'] }, 'only-mounts'), '/secrets?namespace=fresh')
  await narrow.getByRole('link', { name: 'Enable engine' }).waitFor()
  await absent(enable(narrow), 'offers an engine that the token could not use')

  const late = await enter(keys.root, '/?namespace=fresh')
  await enable(late).waitFor()
  const page = await enter(keys.root, '/secrets?namespace=fresh')
  await enable(page).waitFor()
  await both(page, 'first-engine')
  await enable(page).click()
  await page.getByText('No secrets here yet').waitFor()
  await api('POST', 'fresh/secret/data/kept', { data: { k: 'v' } }) // only version 2 has metadata/
  equal((await api('GET', 'fresh/secret/metadata/kept')).data.current_version, 1, 'the version')

  await enable(late).click()
  await late.getByText(/in use|already/).waitFor()
  await absent(enable(late), 'offers a second engine')
  equal((await api('GET', 'fresh/secret/data/kept')).data.data, { k: 'v' }, 'the secret')
  await api('DELETE', 'sys/namespaces/fresh')
}

/** The health report fills a phone's screen. */
export async function firstEngineOnPhone() {
  const page = await enter(keys.root, '/', { width: 390, height: 600 })
  await page.route('**/v1/sys/internal/ui/mounts', async (route) => {
    const json = await (await route.fetch()).json()
    await route.fulfill({ json: { ...json, data: { ...json.data, secret: {} } } })
  })
  await page.reload()
  await settled(page)
  await expect(button(page, 'Enable KV at secret/')).toBeInViewport({ ratio: 1 })
  await both(page, 'small-first-engine')
}
