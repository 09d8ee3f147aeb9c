// Giving access to a folder or secret, and listing in the policy editor.
import { absent, api, both, button, check, enter, equal, expect, keys, retype, shots, tokenWith } from './lib.mjs'

const dialogOf = (page) => page.getByRole('dialog', { name: /^Access to / })
const rule = (path, ...capabilities) => `path "${path}" { capabilities = ${JSON.stringify(capabilities)} }\n`
const policiesOf = async (path) => (await api('GET', path)).data.policies
const grantPolicies = async () => (await api('GET', 'sys/policies/acl?list=true')).data.keys.filter((name) => /^(viewer-|editor-)?granted-/.test(name))
const submit = (page) => button(dialogOf(page), 'Give access').click()

async function isAllowed(token, method, path, body) {
  try {
    await api(method, path, body, token)
    return true
  } catch (e) {
    if (!e.message.includes(': 403 ')) throw e
    return false
  }
}

async function choose(page, label, level) {
  await button(dialogOf(page), level).click()
  await dialogOf(page).getByLabel('Person or group').selectOption({ label })
}

async function remove(page, label) {
  await button(page, `Remove access for ${label}`).click()
  await button(page, 'Remove access').click()
}

async function inspect(page, name) {
  await both(page, name)
  if (!shots) return

  await page.setViewportSize({ width: 360, height: 820 })
  await both(page, 'small-' + name)
  await page.setViewportSize({ width: 1280, height: 820 })
}

/** Gives access on a folder's page or a secret's Access tab, and returns the policy's name. A group's label is "NAME (group)". */
export async function giveAccess(page, label, level = 'Editor') {
  await button(page, 'Give access').click()
  await choose(page, label, level)
  const policy = await dialogOf(page).locator('code').first().innerText()

  await submit(page)
  await dialogOf(page).getByText(`${label} is now`).waitFor()
  await button(dialogOf(page), 'Close').click()
  return policy
}

/** Runs a step with the token of Grace, who has no policies and is in the group finance. */
const withGrace = (step) => async () => {
  await api('POST', 'sys/mounts/granted', { type: 'kv-v2' })
  for (const name of ['billing/db', 'payroll/db']) await api('POST', `granted/data/${name}`, { data: { password: 'x' } })
  await api('POST', 'sys/auth/granted', { type: 'userpass' })
  await api('POST', 'auth/granted/users/grace', { password: 'correct horse' })
  const { auth } = await api('POST', 'auth/granted/login/grace', { password: 'correct horse' }, '')
  await api('POST', `identity/entity/id/${auth.entity_id}`, { name: 'Grace' })
  await api('POST', 'identity/group/name/finance', { member_entity_ids: [auth.entity_id] })

  try {
    await step(auth.client_token)
  } finally {
    for (const path of ['sys/mounts/granted', 'sys/auth/granted', 'identity/entity/name/Grace', 'identity/group/name/finance']) await api('DELETE', path)
    for (const name of await grantPolicies()) await api('DELETE', `sys/policies/acl/${name}`)
  }
}

export const folder = withGrace(async (grace) => {
  const page = await enter(keys.root, '/secrets/granted%2F/list/billing/')
  await giveAccess(page, 'Grace', 'Editor')
  check(await isAllowed(grace, 'POST', 'granted/data/billing/db', { data: { password: 'y' } }), 'an editor cannot write')
  for (const [method, path] of [['POST', 'destroy/billing/db'], ['POST', 'metadata/billing/db'], ['DELETE', 'metadata/billing/db'], ['GET', 'data/payroll/db'], ['GET', 'metadata?list=true'], ['GET', 'metadata/billing?scan=true']]) {
    equal(await isAllowed(grace, method, `granted/${path}`), false, `${method} ${path}`)
  }

  const hers = await enter(grace, '/secrets')
  for (const name of [/^granted\//, /^billing\//, /^db/]) await hers.getByRole('main').getByRole('link', { name }).first().click()
  await hers.getByText('password', { exact: true }).waitFor()
  await hers.getByRole('tab', { name: 'Access' }).click()
  await hers.getByText('To see who else has access').waitFor()
  await absent(button(hers, 'Give access'), 'her buttons')

  await button(hers, 'More about this secret').click()
  await hers.getByRole('menuitem', { name: 'Copy or move' }).click()
  await hers.getByLabel('New path').fill('billing/copy')
  await absent(button(hers, 'Move or rename'), 'offers to move')
  await button(hers.getByRole('dialog'), 'Copy').click()
  await hers.getByText('copied to billing/copy').waitFor()
  await hers.close()

  await button(page, 'Give access').click()
  await choose(page, 'Grace', 'Viewer')
  await page.getByText('This replaces their access as editor.').waitFor()
  const viewer = await dialogOf(page).locator('code').first().innerText()
  await submit(page)
  await page.getByText('Grace is now a viewer.').waitFor()
  await dialogOf(page).getByRole('listitem').filter({ hasText: 'Grace' }).getByText('Viewer').waitFor() // her old row would remove the old policy
  equal(await policiesOf('identity/entity/name/Grace'), [viewer], 'her policies after a change of level')

  await choose(page, 'finance (group)', 'Editor')
  await page.getByText('Assigns the existing policy').waitFor()
  await inspect(page, 'grant-preview')
  await submit(page)
  await page.getByText('finance (group) is now an editor.').waitFor()

  await remove(page, 'Grace')
  await page.getByText('Grace still has access through editor-granted-billing-').waitFor()
  if (shots) await inspect(page, 'grant-removed')
  await remove(page, 'finance (group)')
  await page.getByText('No other access was found').waitFor()
  equal(await isAllowed(grace, 'GET', 'granted/data/billing/db'), false, 'reading after the undo')
})

export const guards = withGrace(async () => {
  await api('POST', 'sys/policies/acl/granted-login', { policy: rule('granted/data/+/db', 'deny') + rule('granted/metadata/*', 'list', 'delete') })
  await api('POST', 'auth/granted/users/grace', { token_policies: 'granted-login' })

  const page = await enter(keys.root, '/secrets/granted%2F/show/billing/db?tab=access')
  await button(page, 'Give access').click()
  await choose(page, 'finance (group)', 'Viewer')
  await page.getByText('This overrides the deny on granted/data/+/db in the policy granted-login.').waitFor()
  await page.getByText('This takes away delete on granted/metadata/billing/db').waitFor()
  if (shots) await inspect(page, 'grant-conflicts')
  const shown = await page.getByRole('group', { name: 'Policy', exact: true }).textContent()
  const name = await dialogOf(page).locator('code').first().innerText()
  const stored = async () => (await api('GET', `sys/policies/acl/${name}`)).data.policy
  const insist = async () => {
    await submit(page)
    await button(page, 'Give access anyway').click()
  }

  // The second write fails.
  await page.route('**/identity/group/id/*', (route) => route.request().method() === 'POST' ? route.fulfill({ status: 503, json: { errors: [] } }) : route.continue())
  await insist()
  await page.getByText('may not be assigned to finance').waitFor()
  await page.getByText('Assigns the existing policy').waitFor()
  await page.unrouteAll({ behavior: 'wait' })
  equal(await stored(), shown, 'the written policy')

  // Somebody widens the policy, and assigns another one, while the dialog is open.
  const widened = shown + rule('granted/data/payroll/*', 'read')
  await api('POST', `sys/policies/acl/${name}`, { policy: widened })
  await api('POST', 'sys/policies/acl/granted-deny', { policy: rule('granted/data/billing/db', 'deny') })
  await api('POST', 'identity/group/name/finance', { policies: ['granted-deny'] })
  await insist()
  await page.getByText('Somebody changed or deleted the policy').waitFor()
  await page.getByText('Creates and assigns the policy').waitFor()
  await insist()
  await page.getByText('is now a viewer, but cannot read here').waitFor()

  // The grant outlives the secret.
  await api('DELETE', 'granted/metadata/billing/db')
  await page.reload()
  await page.getByText('There is no secret here').waitFor()
  await button(page, 'Give access').click()
  await remove(page, 'finance (group)')
  await page.getByText('may still have some access through granted-login').waitFor()
  equal([await stored(), await policiesOf('identity/group/name/finance')], [widened, ['granted-deny']], 'what others wrote')
})

export async function fewRights() {
  const path = encodeURIComponent('c++ "a" #1')
  await api('POST', 'sys/namespaces/granting', {})
  await api('POST', 'granting/sys/mounts/old', { type: 'kv' })
  await api('POST', `granting/old/${path}/db`, { password: 'x' })
  await api('POST', 'granting/sys/auth/userpass', { type: 'userpass' })
  await api('POST', 'granting/auth/userpass/users/grace', { password: 'correct horse' })
  await api('POST', 'granting/identity/group/name/finance', {})
  const token = await tokenWith({
    'granting/old/*': ['list'],
    'granting/sys/policies/acl/*': ['read', 'update', 'list'],
    'granting/identity/entity/*': ['read', 'update', 'list'],
    'granting/identity/entity-alias': ['update'],
    'granting/identity/lookup/entity': ['update'],
    'granting/auth/userpass/users/*': ['read', 'list'],
    'granting/identity/group/*': ['list'],
  }, 'granting')

  try {
    const page = await enter(token, `/secrets/old%2F/list/${path}/?namespace=granting`)
    await button(page, 'Give access').click()
    await choose(page, 'finance (group)', 'Viewer')
    await page.getByText('You need read and update on identity/group/id/').waitFor()
    await page.getByText('Not checked: some groups').waitFor()
    await expect(button(dialogOf(page), 'Give access'), 'the button leads to a 403').toBeDisabled()

    // She has never signed in, so she has no entity.
    await choose(page, 'grace (userpass)', 'Viewer')
    await submit(page)
    await page.getByText('The result could not be checked').waitFor()
    await page.getByText('This list may be incomplete').waitFor()
    const { auth } = await api('POST', 'granting/auth/userpass/login/grace', { password: 'correct horse' }, '')
    check(await isAllowed(auth.client_token, 'GET', `granting/old/${path}/db`), 'a viewer cannot read')
  } finally {
    for (const record of ['sys/namespaces/granting', 'sys/policies/acl/granting']) await api('DELETE', record)
  }
}

export const listing = withGrace(async (grace) => {
  const page = await enter(keys.root, '/policies/create')
  await page.getByLabel('Name', { exact: true }).fill('granted-list')
  await retype(page.getByLabel('Text of the policy'), rule('granted/data/billing/*', 'read'))
  await page.getByRole('checkbox', { name: 'list' }).check()
  await page.getByText('No effect on this path: list.').waitFor()
  await inspect(page, 'policy-listing')
  await button(page, 'Allow listing').click()
  await button(page, 'Create').click()
  await button(page, 'Save policy').click()
  await page.getByRole('heading', { name: 'granted-list', level: 1 }).waitFor()

  await api('POST', 'identity/entity/name/Grace', { policies: ['granted-list'] })
  check(await isAllowed(grace, 'GET', 'granted/metadata/billing?list=true'), 'the corrected policy grants no listing')
})
