// Users of a database, made, kept and given back on its pages.
import { confirm } from './confirmations.mjs'
import { absent, api, both, check, enter, equal, expect, keys, narrowWindow, setting, settled } from './lib.mjs'

const at = '/secrets/database%2F/'

async function fill(page, fields) {
  for (const [label, text] of Object.entries(fields)) await page.getByLabel(label, { exact: true }).fill(text)
}

/** A connection and a role are made, a user is lent and given back, a password is rotated. */
export async function day() {
  await api('POST', 'sys/mounts/database', { type: 'database' })
  const page = await enter(keys.root, at + 'list/')
  await page.getByText('No static roles yet').waitFor()
  await page.getByRole('link', { name: 'Create connection' }).click()
  await fill(page, { Name: 'shop', 'Connection URL': setting.database.url, Username: 'postgres', Password: 'not the password' })
  await page.getByLabel('Allowed roles').fill('reader\nbilling')
  await page.getByRole('button', { name: 'Create' }).click()
  await page.getByText('rejected the connection\'s username and password').waitFor()
  await expect(page.getByLabel('Username', { exact: true }), 'what was typed').toHaveValue('postgres')
  await fill(page, { Password: setting.database.password })
  await page.getByRole('button', { name: 'Create' }).click()
  await page.getByRole('heading', { name: 'shop', level: 1 }).waitFor()
  await settled(page)
  await expect(page.getByLabel('Password', { exact: true }), 'the password that is shown').toHaveValue('')
  await page.getByRole('button', { name: 'Reconnect' }).click()
  await page.getByText('Reconnected.').waitFor()
  await both(page, 'database-connection')

  await page.getByRole('link', { name: 'database/' }).click()
  await page.getByRole('link', { name: 'Create role', exact: true }).click()
  await fill(page, { Name: 'reader' })
  await page.getByRole('option', { name: 'shop', selected: true }).waitFor({ state: 'attached' }) // the only connection
  await page.getByRole('button', { name: 'Create' }).click()
  await page.getByRole('button', { name: 'Get credentials' }).click()
  const user = await page.locator('code').filter({ hasText: /^v-(root|token)-reader-/ }).innerText()
  const lease = await page.locator('code').filter({ hasText: /^database\/creds\/reader\// }).innerText()
  equal((await api('POST', 'sys/leases/lookup', { lease_id: lease })).data.id, lease, 'the lease')
  check((await hidden(page)).length === 20, 'a password of 20 characters')
  await both(page, 'database-credentials')
  check(user.length <= 63, 'a name that PostgreSQL takes')
  await page.getByRole('button', { name: 'Revoke' }).click()
  await confirm(page, 'Revoke')
  await page.getByText('Revoked. The database user was deleted.').waitFor()
  // What is written again is what is read: several statements stay several.
  const before = (await api('GET', 'database/roles/reader')).data
  await page.getByLabel('Max TTL').fill('48h')
  await page.getByRole('button', { name: 'Save' }).click()
  await page.getByText('reader saved.').waitFor()
  const after = (await api('GET', 'database/roles/reader')).data
  equal([after.creation_statements.join(';'), after.max_ttl, after.default_ttl], [before.creation_statements.join(';'), 172800, 3600], 'the role')

  await page.getByRole('link', { name: 'database/' }).click()
  await page.getByRole('link', { name: 'Create static role' }).click()
  await fill(page, { Name: 'billing', Username: 'billing' })
  await page.getByRole('button', { name: 'Create' }).click()
  await page.getByRole('button', { name: 'Get credentials' }).click()
  const first = await hidden(page)
  await page.getByRole('button', { name: 'Rotate password…' }).click()
  await page.getByRole('alertdialog').getByRole('button', { name: 'Rotate' }).click()
  await page.getByText('Rotated.', { exact: true }).waitFor()
  await expect(page.getByRole('button', { name: 'Show the password' }), 'the new password is masked').toHaveCount(1)
  const second = await hidden(page)
  check(first !== second && second === (await api('GET', 'database/static-creds/billing')).data.password, 'the password that is kept')
  await both(page, 'database-static')
  await page.getByRole('button', { name: 'Delete' }).click()
  await page.getByLabel('Type billing to confirm').fill('billing')
  await page.getByRole('alertdialog').getByRole('button', { name: 'Delete' }).click()
  await page.getByText('No static roles yet').waitFor()
  await both(page, 'database')
}

/** The password, which is dots until it is asked for. */
async function hidden(page) {
  await page.getByText('•'.repeat(16)).waitFor()
  await page.getByRole('button', { name: 'Show the password' }).click()
  const row = page.locator('dd').filter({ has: page.getByRole('button', { name: 'Hide the password' }) })
  return row.locator('code').innerText()
}

/** Who may only read credentials of a role is offered that, and nothing else. */
export async function narrow() {
  await api('POST', 'sys/policies/acl/borrower', { policy: 'path "database/roles/reader" { capabilities = ["read"] }\npath "database/creds/reader" { capabilities = ["read"] }' })
  const { auth } = await api('POST', 'auth/token/create', { policies: ['borrower'], ttl: '1h' })
  const page = await enter(auth.client_token, at + 'show/roles/reader')
  await page.getByRole('button', { name: 'Get credentials' }).click()
  await page.getByRole('button', { name: 'Show the password' }).waitFor()
  await page.getByText('may read this role but not change it').waitFor()
  await absent(page.getByRole('button', { name: /^(Delete|Rotate password…|Reconnect|Revoke)$/ }), 'offers what would be refused')
  await page.getByText('CREATE ROLE').waitFor()
  await absent(page.getByRole('button', { name: 'Save' }), 'offers to save')
  await both(page, 'database-narrow')
  // If a policy denies the API's description, a form names the command instead.
  await api('POST', 'sys/policies/acl/no-description', { policy: 'path "sys/internal/specs/openapi" { capabilities = ["deny"] }' })
  const denied = await api('POST', 'auth/token/create', { policies: ['borrower', 'no-description'], ttl: '1h' })
  const without = await enter(denied.auth.client_token, at + 'show/config')
  await without.getByText('vault write database/config/NAME …').waitFor()
  await without.getByText('may not create a connection unless a policy allows the name that you choose').waitFor()
  await both(without, 'database-undescribed')
  const form = await enter(auth.client_token, at + 'show/config')
  await form.getByText('may not create a connection unless a policy allows the name that you choose').waitFor()
  await form.getByLabel('Name', { exact: true }).fill('shop')
  await form.getByText('This requires “create” at database/config/shop').waitFor()
  await expect(form.getByRole('button', { name: 'Create' }), 'offers to create').toBeDisabled()
  await both(form, 'database-lacks')
}

/** Every page in a small window. */
export async function small() {
  await api('POST', 'database/static-roles/billing', { db_name: 'shop', username: 'billing', rotation_period: '24h' })
  for (const [name, path] of [['list', 'list/'], ['connection', 'show/config/shop'], ['role', 'show/roles/reader'], ['static-role', 'show/static-roles/billing'], ['new-connection', 'show/config'], ['new-role', 'show/roles'],
    ['new-static-role', 'show/static-roles']]) await narrowWindow('database-' + name, at + path)
}
