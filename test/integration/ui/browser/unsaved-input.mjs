// Nothing that was typed is lost: by a look at another tab, a token that ends, a sealed node or a save that failed.
import { chips } from './form-lib.mjs'
import { api, both, enter, equal, eventually, expect, keys, nodes, settled, signIn, until } from './lib.mjs'
import { save } from './secrets.mjs'
import { unseal } from './setup.mjs'

/** Types into fields of tabs, goes through all tabs, and finds everything as it was. */
async function across(page, fields) {
  const field = ([, label]) => page.getByRole('tabpanel').getByLabel(label, { exact: true })
  const tab = (name) => page.getByRole('tab', { name, exact: true }).click()
  for (const f of fields) {
    await tab(f[0])
    if (f[3]) await f[3]()
    if (typeof f[2] === 'boolean') await field(f).setChecked(f[2])
    else await field(f).fill(String(f[2]))
  }
  for (const name of await page.getByRole('tab').allInnerTexts()) await tab(name)
  for (const f of fields) {
    await tab(f[0])
    if (typeof f[2] === 'boolean') await expect(field(f), `${f[1]} in ${f[0]}`).toBeChecked({ checked: f[2] })
    else if (Array.isArray(f[2])) await eventually(() => chips(field(f)), f[2], `${f[1]} in ${f[0]}`)
    else await expect(field(f), `${f[1]} in ${f[0]}`).toHaveValue(f[2])
  }
}

export async function tabs() {
  await across(await enter(keys.root, '/audit'), [['Log', 'Path starts with', 'secret/x'], ['Log', 'Errors only', true], ['Log', 'Contains', 'abc'], ['Hash of a value', 'Value', 'a value']])
  const page = await enter(keys.root, '/cluster')
  await across(page, [['Seal', 'Shares', '9', () => page.locator('.card', { hasText: 'New unseal keys' }).getByText('Start', { exact: true }).first().click()], ['Seal', 'Threshold', '6']])
  await across(await enter(keys.root, '/tokens'), [['Look up', 'Accessor', 'acc'], ['Leases', 'Lease ID', 'auth/x'], ['Create a token', 'Policies', ['one', 'two']], ['Create a token', 'TTL', '7m']])
  await across(await enter(keys.root, '/policies'), [['Policies', /^Filter \d+ policies$/, 'def'], ['Test a token', 'Paths', 'secret/a']])
  await across(await enter(keys.root, '/identity'), [['Entities', /^Filter \d+ entities$/, 'ab'], ['Groups', /^Filter \d+ groups$/, 'cd']])
  await api('POST', 'sys/auth/typed', { type: 'jwt' })
  await across(await enter(keys.root, '/auth/typed'), [['Configuration', 'Required issuer', 'https://issuer'], ['Test a sign-in', 'Token', 'e.y.J']])
  await api('POST', 'secret/data/typed', { data: { a: 'b' } })
  const secret = await enter(keys.root, '/secrets/secret%2F/show/typed')
  await across(secret, [['Metadata', 'Metadata key 1', 'owner', () => secret.getByRole('tabpanel').getByRole('button', { name: 'Edit', exact: true }).first().click()]])

  // What is not shown asks nothing meanwhile.
  const watched = await enter(keys.root, '/cluster?tab=nodes')
  await watched.getByRole('region', { name: 'Nodes' }).waitFor()
  await watched.getByRole('tab', { name: 'Version' }).click()
  await watched.getByText('Version history').waitFor()
  let asked = 0
  watched.on('request', (r) => { if (r.url().includes('raft/')) asked++ })
  await watched.waitForResponse((r) => r.url().includes('sys/seal-status')) // these come every 5 s, as the members did
  await watched.waitForResponse((r) => r.url().includes('sys/seal-status'))
  equal(asked, 0, 'questions of the tab that is not shown')
}

/** A save that fails, leaving the page, and a token that ends: the form of an entity stays as it was typed. */
export async function forms() {
  const { id } = (await api('POST', 'identity/entity', { name: 'typed-entity' })).data
  const { auth } = await api('POST', 'auth/token/create', { policies: ['root'], ttl: '1h' })
  const page = await enter(auth.client_token, `/identity/entity/${id}?tab=settings`)
  await page.getByLabel('Metadata').fill('no key and value')
  await page.getByRole('button', { name: 'Save', exact: true }).click()
  await page.getByRole('alert').filter({ hasText: 'not key=value' }).waitFor()
  await page.getByLabel('Metadata').fill('team=storage')
  await page.getByRole('link', { name: 'Policies' }).click()
  await page.getByRole('alertdialog').getByRole('button', { name: 'Cancel' }).click()
  await expect(page.getByLabel('Metadata'), 'after a look at leaving').toHaveValue('team=storage')

  // Its token ends. Someone signs in who may not see the entity, then someone who may.
  await api('POST', 'auth/token/revoke', { token: auth.client_token })
  const other = (await api('POST', 'auth/token/create', { policies: ['default'], ttl: '1h' })).auth
  await page.getByRole('button', { name: 'Save', exact: true }).click()
  await page.getByRole('heading', { name: 'Sign in again' }).waitFor()
  await signIn(page, other.client_token)
  await page.getByText('Your token has no access to identity/').first().waitFor()
  await settled(page)
  await expect(page.getByLabel('Metadata'), 'who may not see it does not').toBeHidden()
  await api('POST', 'auth/token/revoke', { token: other.client_token })
  await page.getByRole('button', { name: 'Try again' }).first().click()
  await page.getByRole('heading', { name: 'Sign in again' }).waitFor()
  await signIn(page, keys.root)
  await expect(page.getByLabel('Metadata'), 'it is back').toBeVisible()
  await expect(page.getByLabel('Metadata'), 'after two others signed in').toHaveValue('team=storage')
  await page.getByRole('button', { name: 'Save', exact: true }).click()
  await until('it is saved', async () => (await api('GET', `identity/entity/id/${id}`)).data.metadata?.team === 'storage')
}

/** A node is sealed under a dialog of a page that asks every few seconds. */
export async function sealedNode() {
  const leader = (await api('GET', 'sys/leader')).leader_address
  const standby = nodes.findLast((n) => n !== leader)
  const page = await enter(keys.root, '/cluster?tab=nodes', { node: standby })
  await page.getByRole('button', { name: 'Autopilot…' }).click()
  const field = page.getByRole('dialog').getByLabel('Server stabilization time')
  await field.fill('12s')
  const failed = page.waitForResponse((r) => r.url().includes('raft/') && r.status() === 503)
  await api('PUT', 'sys/seal', {}, keys.root, standby)
  await failed
  await unseal(page)
  await field.waitFor()
  await expect(field, 'what was typed').toHaveValue('12s')
  await expect(page.getByRole('dialog'), 'the dialog is gone').toBeVisible()
}

export async function secretAfterRevocation() {
  const { auth } = await api('POST', 'auth/token/create', { policies: ['root'], ttl: '1h', explicit_max_ttl: '1h' })
  const page = await enter(auth.client_token, '/secrets/secret%2F/create/')
  await page.getByLabel('Path').fill('kept/while-away')
  await page.getByLabel('Key 1').fill('typed')
  await page.getByLabel('Value 1').fill('by hand')
  await api('POST', 'auth/token/revoke', { token: auth.client_token })
  await save(page)
  await page.getByRole('heading', { name: 'Sign in again' }).waitFor()
  await both(page, 'sign-in-again')
  await expect(page.getByLabel('Value 1'), 'the page can be read while nobody is signed in').toBeHidden()
  await signIn(page, keys.root)
  await page.getByRole('heading', { name: 'while-away', level: 1 }).waitFor() // the save that was refused went through
  equal((await api('GET', 'secret/data/kept/while-away')).data.data, { typed: 'by hand' }, 'what was typed')
}

/** A standby is sealed while someone types on its page; unsealed there, the page is as it was. */
export async function secretOnSealedNode() {
  const leader = (await api('GET', 'sys/leader')).leader_address
  const standby = nodes.findLast((n) => n !== leader)
  const page = await enter(keys.root, '/secrets/secret%2F/create/', { node: standby })
  await page.getByLabel('Path').fill('typed-before')
  await api('PUT', 'sys/seal', {}, keys.root, standby)
  await unseal(page)
  await page.getByLabel('Path').waitFor()
  await expect(page.getByLabel('Path'), 'what was typed').toHaveValue('typed-before')
}
