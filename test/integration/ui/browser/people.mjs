// People: adding, resetting and removing a colleague.
import { code } from './authenticator.mjs'
import { confirm } from './confirmations.mjs'
import { absent, api, both, button, check, enter, equal, eventually, expect, keys, nodes, open, settled, shots } from './lib.mjs'

const alert = (page, hasText) => page.getByRole('alert').filter({ hasText }).waitFor()
const rows = async (page, name) => (await page.getByRole('region', { name }).locator('tbody tr').allInnerTexts()).map((row) => row.replace(/\s+/g, ' ').trim())

/** Copies the password that is shown once, and closes its dialog. */
async function takePassword(page) {
  const dialog = page.getByRole('dialog', { name: /was (added|reset)$/ })
  const password = await dialog.getByLabel('Password', { exact: true }).inputValue()
  await page.bringToFront()
  await dialog.getByRole('button', { name: 'Copy' }).click()
  await eventually(() => page.evaluate(() => navigator.clipboard.readText()), password, 'the clipboard')
  await button(dialog, 'Done').click()
  await dialog.waitFor({ state: 'detached' })
  return password
}

const openPeople = (page) => page.getByRole('navigation', { name: 'Main' }).getByRole('link', { name: 'People' }).click()

export async function openPerson(page, name) {
  await openPeople(page)
  await page.getByRole('region', { name: 'People' }).getByRole('link', { name, exact: true }).click()
  await page.getByRole('heading', { name, level: 1 }).waitFor()
}

/** Adds a person with a second factor, and returns the password. It ends on the person's page. */
export async function addColleague(page, name, { groups = [] } = {}) {
  await openPeople(page)
  await button(page, 'Add a person').click()
  await page.getByRole('dialog').getByLabel('Name', { exact: true }).fill(name)
  for (const label of groups) await page.getByLabel('Add to groups').selectOption({ label })
  await button(page, 'Add').click()
  return takePassword(page)
}

/** Signs in at userpass/ in a new window, and enrols an authenticator app. Returns the page and its token. */
export async function signInAndEnrol(name, password, { namespace = '' } = {}) {
  const page = await open(`${nodes[0]}/ui/secrets${namespace && `?namespace=${namespace}`}`)
  await page.getByLabel('Method').selectOption({ label: 'Username and password' })
  await page.getByLabel('Username', { exact: true }).fill(name)
  await page.getByLabel('Password', { exact: true }).fill(password)

  const [enrolment] = await Promise.all([page.waitForResponse(/totp\/self-enroll$/), button(page, 'Sign in').click()])
  await page.getByRole('textbox', { name: 'Code' }).fill(code((await enrolment.json()).data.url))
  const [login] = await Promise.all([page.waitForResponse(/mfa\/validate$/), button(page, 'Sign in').click()])
  await page.getByRole('navigation', { name: 'Main' }).waitFor()
  await settled(page) // a request in flight would notice a revocation before the caller expects it
  return { page, token: (await login.json()).auth.client_token }
}

/** Starts on the person's page. */
async function confirmRemoval(page, name) {
  await button(page, 'Remove…').click()
  await page.getByLabel(`Type ${name} to confirm`).fill(name)
  await button(page, 'Remove').click()
}

/** Closes the list of what a removal has left, and returns its commands. */
export async function takeCommands(page, title) {
  const dialog = page.getByRole('dialog', { name: title })
  await dialog.waitFor()
  const commands = await dialog.getByRole('group').allInnerTexts()
  await button(dialog, 'Done').click()
  await dialog.waitFor({ state: 'detached' })
  return commands
}

export async function removeColleague(page, name) {
  await confirmRemoval(page, name)
  return takeCommands(page, `${name} was removed`)
}

async function look(page, name) {
  await both(page, name)
  if (!shots) return
  await page.setViewportSize({ width: 360, height: 820 })
  await both(page, `${name}-phone`, { rules: false })
  await page.setViewportSize({ width: 1280, height: 820 })
}

/** Whether the server accepts a request. Other failures than a refusal throw. */
const accepted = (request) => request.then(() => true, (error) => {
  check(/: 40[034] /.test(error.message), error.message)
  return false
})

const unavailable = (route) => route.fulfill({ status: 503, json: { errors: ['unavailable'] } })

// Without the second rule, the default policy makes one's own entity read-only.
const adminPolicy = `
path "*" { capabilities = ["create", "read", "update", "delete", "list", "sudo"] }
path "identity/entity/id/{{identity.entity.id}}" { capabilities = ["update", "delete"] }
`

/** Runs a step in a namespace of its own, which starts without auth methods. */
const inNamespace = (namespace, step) => async () => {
  const get = async (path, token) => (await api('GET', `${namespace}/${path}`, undefined, token)).data
  const post = (path, body = {}, token) => api('POST', `${namespace}/${path}`, body, token)
  await api('POST', `sys/namespaces/${namespace}`, {})
  await post('sys/policies/acl/all', { policy: adminPolicy })
  await step({ namespace, get, post })
  await eventually(() => accepted(api('DELETE', `sys/namespaces/${namespace}`)), true, 'deleting the namespace')
}

export const lifecycle = inNamespace('colleagues', async ({ namespace, get, post }) => {
  await post('sys/namespaces/below')
  await post('identity/group', { name: 'platform', policies: ['all'] })
  const page = await enter(keys.root, `/identity?namespace=${namespace}`)
  const password = await addColleague(page, 'grace', { groups: ['platform'] })
  await eventually(() => rows(page, 'Logins'), ['grace userpass Required authenticator app'], 'her logins')
  await eventually(() => rows(page, 'Access'), ['all Group platform', 'default Login at userpass'], 'her access')

  await post('auth/userpass/users/grace2', { password })
  const bystander = (await post('auth/userpass/login/grace2', { password }, '')).auth.client_token
  check(bystander, 'somebody else needs a second factor now')

  const first = await signInAndEnrol('grace', password, { namespace })
  check((await get('auth/token/lookup-self', first.token)).ttl <= 12 * 3600, 'her session lasts over 12 hours')
  await openPerson(first.page, 'grace')
  await first.page.getByText('this session').waitFor()
  await absent(button(first.page, 'Remove…'), 'buttons to remove herself')
  await look(first.page, 'person')
  await button(first.page, 'Reset…').click()
  await first.page.getByLabel('Revoke your other sessions').waitFor()
  await absent(first.page.getByLabel('Generate a new password'), 'offers to replace her own password')
  await first.page.close()

  // She forgets her password, and is locked out.
  await post('sys/auth/userpass/tune', { user_lockout_config: { lockout_threshold: '2' } })
  for (const guess of ['one', 'two']) await accepted(post('auth/userpass/login/grace', { password: guess }, ''))

  await button(page, 'Reset…').click()
  await page.getByLabel('Delete their second factors').check()
  await absent(page.getByLabel(/Revoke their/), 'offers to keep the sessions of the old password')
  await look(page, 'person-reset')
  await button(page, 'Reset').click()
  const newPassword = await takePassword(page)
  check(!await accepted(get('auth/token/lookup-self', first.token)), 'her old session works')
  check(!await accepted(post('auth/userpass/login/grace', { password }, '')), 'her old password works')

  const second = await signInAndEnrol('grace', newPassword, { namespace })
  const child = async (prefix, type) => [prefix, (await post(`${prefix}auth/token/create`, { type, policies: ['default'] }, second.token)).auth.client_token]
  const tokens = [['', bystander], ['', second.token], await child('', 'service'), await child('', 'batch'), await child('below/', 'service')]
  const working = () => Promise.all(tokens.map(([prefix, token]) => accepted(get(`${prefix}auth/token/lookup-self`, token))))
  equal(await working(), [true, true, true, true, true], 'tokens before the removal')

  const { id } = await get('identity/entity/name/grace')
  const orphan = (await post('auth/token/create-orphan', { policies: ['default'], display_name: 'backup' }, second.token)).auth
  await confirmRemoval(page, 'grace')
  const leftovers = page.getByRole('dialog', { name: 'grace was removed' })
  await leftovers.waitFor()
  await look(page, 'person-removed')

  const [audit] = await Promise.all([page.context().waitForEvent('page'), leftovers.getByRole('link', { name: 'Open their audit log' }).click()])
  await audit.getByRole('row', { name: /auth\/token\/create-orphan/ }).first().waitFor()
  await expect(audit.getByLabel('When'), 'the period').toHaveValue('')
  await expect(audit.getByRole('row', { name: /userpass\/tune/ }), 'requests of other callers').toHaveCount(0)
  await audit.close()

  equal(await takeCommands(page, 'grace was removed'), [
    `vault token revoke -namespace=${namespace}/ -accessor ${orphan.accessor}`,
    `vault audit search -namespace=${namespace}/ -secrets -name=${id}`,
  ], 'the commands')
  await eventually(() => page.locator('tbody a').allInnerTexts(), ['grace2 (userpass)'], 'the people who are left')
  equal(await working(), [true, false, false, false, false], 'tokens after the removal')
  for (const path of ['auth/userpass/users/grace', 'identity/entity/name/grace', 'identity/mfa/login-enforcement?list=true']) {
    check(!await accepted(get(path)), `${path} is left`)
  }

  await second.page.reload()
  await second.page.getByText('Your session has ended').waitFor()

  await addColleague(page, 'grace')
  await eventually(() => rows(page, 'Access'), ['default Login at userpass'], 'the access of her namesake')
  await api('DELETE', `${namespace}/sys/namespaces/below`)
})

export const guards = inNamespace('newcomers', async ({ namespace, get, post }) => {
  for (const [type, name] of [['userpass', 'leftover'], ['ldap', 'lin'], ['approle', 'robot']]) {
    await post(`sys/auth/${type}`, { type })
    await post('identity/entity-alias', { name, mount_accessor: (await get(`sys/auth/${type}`)).accessor })
  }
  const edsger = (await post('identity/entity', { name: 'Edsger' })).data.id
  await post('identity/group', { name: 'platform', member_entity_ids: [edsger] })
  for (const name of ['alan', 'barbara']) await post(`auth/userpass/users/${name}`, { password: 'first' })

  const admin = (await post('auth/token/create', { policies: ['all'] })).auth.client_token
  const page = await enter(admin, `/identity?namespace=${namespace}`)
  await eventually(() => page.locator('tbody a').allInnerTexts(), ['alan (userpass)', 'barbara (userpass)', 'Edsger', 'leftover (userpass)', 'lin (ldap)'], 'the people')
  await look(page, 'people-list')

  await button(page, 'Add a person').click()
  const add = async (name) => {
    await page.getByRole('dialog').getByLabel('Name', { exact: true }).fill(name)
    await button(page, 'Add').click()
  }
  for (const [name, kind] of [['Alan', 'user'], ['leftover', 'login'], ['edsger', 'entity']]) {
    await add(name)
    await alert(page, `This name is taken: the ${kind}`)
  }

  // The entity's response is lost, and then the enforcement fails.
  const name = 'İda #1 %2f+*'
  await page.route('**/identity/entity', (route) => route.fetch().then(() => unavailable(route)), { times: 1 })
  await page.route('**/login-enforcement/*', unavailable, { times: 1 })
  await add(name)
  await alert(page, 'Stopped at “create the person”')
  await button(page, 'Add').click()
  await alert(page, 'Stopped at “require a second factor”')
  equal((await get('auth/userpass/users?list=true')).keys, ['alan', 'barbara'], 'users before the factor is required')
  await look(page, 'person-add')
  await button(page, 'Add').click()
  const { auth } = await post(`auth/userpass/login/${encodeURIComponent(name)}`, { password: await takePassword(page) }, '')
  check(auth.mfa_requirement && !auth.client_token, 'the password is enough')

  // A person who is only partly added has an alias, but no user.
  await openPeople(page)
  await button(page, 'Add a person').click()
  await page.route('**/login-enforcement/*', unavailable, { times: 1 })
  await add('partial')
  await alert(page, 'Stopped at “require a second factor”')
  const other = await enter(admin, `/identity?namespace=${namespace}`)
  await openPerson(other, 'partial')
  await removeColleague(other, 'partial')
  check(!await accepted(get('identity/entity/name/partial')), 'the partly added person is left')
  await other.close()
  await button(page, 'Cancel').click()

  // He signs in for the first time just before his password is deleted. No list shows his batch token.
  await post('auth/userpass/users/alan', { token_type: 'batch' })
  await openPerson(page, 'alan (userpass)')
  const deletion = new Promise((resolve) => page.route('**/users/alan', (route) => (route.request().method() === 'DELETE' ? resolve(route) : route.fallback())))
  await confirmRemoval(page, 'alan (userpass)')
  const held = await deletion
  await expect(button(page, 'Cancel'), 'Cancel can hide a removal that continues').toBeDisabled()
  const late = (await post('auth/userpass/login/alan', { password: 'first' }, '')).auth.client_token
  await held.continue()
  await takeCommands(page, 'alan (userpass) was removed')
  await page.unroute('**/users/alan')
  check(!await accepted(get('auth/token/lookup-self', late)), 'the token of his late sign-in works')
  check(!await accepted(get('auth/userpass/users/alan')), 'the user without an entity is left')

  await openPerson(page, 'barbara (userpass)')
  await page.getByText('Only if a parent namespace requires it').waitFor()
  await button(page, 'Create it now').click()
  await button(page, 'Require a second factor').click()
  await button(page, 'Require').click()
  await eventually(() => rows(page, 'Logins'), ['barbara userpass Required authenticator app'], 'her logins')

  await button(page, 'Edit groups').click()
  await page.getByLabel('Add to groups').selectOption({ label: 'platform' })
  await button(page, 'Save').click()
  await eventually(async () => (await get('identity/group/name/platform')).member_entity_ids.length, 2, 'the members')

  await openPerson(page, 'lin (ldap)')
  await confirmRemoval(page, 'lin (ldap)')
  await page.getByRole('row', { name: 'lin (ldap) blocked' }).waitFor()

  await openPerson(page, 'Edsger')
  await confirmRemoval(page, 'Edsger')
  await page.getByText('Edsger was removed.').waitFor()
  check(!await accepted(get(`identity/entity/id/${edsger}`)), 'the entity without logins is left')

  await post('sys/policies/acl/viewer', { policy: 'path "identity/entity/*" { capabilities = ["read", "list"] }' })
  const viewer = await enter((await post('auth/token/create', { policies: ['viewer'] })).auth.client_token, `/identity?namespace=${namespace}`)
  await openPerson(viewer, 'barbara (userpass)')
  for (const text of ['Unknown: the rules could not be read', 'This list is incomplete', 'may not list sessions']) await viewer.getByText(text).waitFor()
  await absent(viewer.locator('main').getByRole('button').filter({ hasNotText: 'Show invitation' }), 'the buttons of a viewer')
})

export const severalLogins = inNamespace('several-logins', async ({ namespace, get, post }) => {
  for (const [path, type] of [['staff', 'userpass'], ['guests', 'userpass'], ['approle', 'approle']]) await post(`sys/auth/${path}`, { type })
  await post('auth/approle/role/job')
  const { role_id } = await get('auth/approle/role/job/role-id')
  const isValid = (token) => accepted(get('auth/token/lookup-self', token))

  async function createPerson(name, aliases) {
    const { id } = (await post('identity/entity', { name })).data
    for (const [mount, alias] of Object.entries(aliases)) {
      await post('identity/entity-alias', { name: alias, mount_accessor: (await get(`sys/auth/${mount}`)).accessor, canonical_id: id })
    }
    return id
  }

  /** Returns the token of a new user, and the command that destroys a secret ID that she has created. */
  async function signIn(mount, name) {
    await post(`auth/${mount}/users/${name}`, { password: 'first', token_policies: 'all' })
    const token = (await post(`auth/${mount}/login/${name}`, { password: 'first' }, '')).auth.client_token
    const { secret_id, secret_id_accessor } = (await post('auth/approle/role/job/secret-id', {}, token)).data
    const destroy = `vault write -namespace=${namespace}/ auth/approle/role/job/secret-id-accessor/destroy secret_id_accessor=${secret_id_accessor}`
    return { token, secret_id, destroy }
  }
  const search = (id) => `vault audit search -namespace=${namespace}/ -secrets -name=${id}`

  // Deleting her users is enough, even if the second deletion has to be repeated.
  const ada = await createPerson('ada', { guests: 'ada', staff: 'ada' })
  const logins = [await signIn('guests', 'ada'), await signIn('staff', 'ada')]
  await post('sys/policies/acl/remover', { policy: 'path "identity/entity/*" { capabilities = ["read", "list"] }\npath "auth/+/users/*" { capabilities = ["delete"] }\npath "auth/approle/role/+/secret-id-accessor/destroy" { capabilities = ["update"] }' })
  const remover = await enter((await post('auth/token/create', { policies: ['remover'] })).auth.client_token, `/identity/entity/${ada}?namespace=${namespace}`)
  const last = (await get(`identity/entity/id/${ada}`)).aliases.at(-1).mount_path
  await remover.route(`**/${last}users/ada`, (route) => (route.request().method() === 'DELETE' ? unavailable(route) : route.fallback()))
  await confirmRemoval(remover, 'ada')
  await alert(remover, 'Stopped at “delete the user at')
  await remover.unroute(`**/${last}users/ada`)
  await button(remover, 'Remove').click()
  equal((await takeCommands(remover, 'ada was removed')).sort(), [...logins.map((login) => login.destroy), search(ada)].sort(), 'her commands')
  equal(await Promise.all(logins.map((login) => isValid(login.token))), [false, false], 'her tokens')
  check(!await accepted(get(`identity/entity/id/${ada}`)), 'her entity is left')

  // He also has a login that the UI cannot delete.
  const bob = await createPerson('bob', { staff: 'bob', approle: role_id })
  const { token, secret_id, destroy } = await signIn('staff', 'bob')
  const external = (await post('auth/approle/login', { role_id, secret_id }, '')).auth.client_token
  const page = await enter(keys.root, `/identity/entity/${bob}?namespace=${namespace}`)
  await button(page, 'Reset…').click()
  await page.getByLabel('Revoke their other sessions').waitFor()
  await look(page, 'person-reset-external')
  await button(page, 'Cancel').click()

  await page.route('**/revoke-accessor', unavailable, { times: 1 })
  await confirmRemoval(page, 'bob')
  await alert(page, 'Done: block the person, delete the user at staff. Not done: check the result.')
  await look(page, 'person-remove')
  await button(page, 'Remove').click()
  equal(await takeCommands(page, 'bob is blocked'), [destroy, search(bob)], 'his commands')
  check((await get(`identity/entity/id/${bob}`)).disabled, 'he is not blocked')
  await post(`identity/entity/id/${bob}`, { disabled: false })
  equal([await isValid(token), await isValid(external)], [false, false], 'his tokens, once he is unblocked')

  // The page of the auth method deletes only that user, and says what is left.
  const cleo = await createPerson('cleo', { guests: 'cleo', staff: 'cleo' })
  const hers = await signIn('staff', 'cleo')
  await page.goto(`${nodes[0]}/ui/auth/staff/users/edit/cleo?namespace=${namespace}`)
  await button(page, 'Delete').click()
  await look(page, 'user-delete')
  await confirm(page, 'Delete', 'cleo')
  const block = `vault write -namespace=${namespace}/ identity/entity/id/${cleo} disabled=true`
  equal(await takeCommands(page, 'cleo was deleted'), [block, hers.destroy, search(cleo)], 'the commands after deleting one user')
  await page.getByText('No users yet').waitFor()

  const job = (await post('auth/approle/login', { role_id, secret_id }, '')).auth.client_token
  await page.goto(`${nodes[0]}/ui/auth/approle/role/edit/job?namespace=${namespace}`)
  await button(page, 'Delete').click()
  await page.getByText('All tokens issued through it are revoked, with their child tokens and leases.').waitFor()
  await both(page, 'role-delete')
  await confirm(page, 'Delete', 'job')
  await page.getByText('No roles yet').waitFor()
  check(!await isValid(job), 'the token of the deleted role works')
})

/** Rights that are cached from another person's page must not enable "Reset…" before the right to set this password is known. */
export const lateRights = inNamespace('late-rights', async ({ namespace, post }) => {
  await post('sys/auth/userpass', { type: 'userpass' })
  for (const name of ['ann', 'bob']) await post(`auth/userpass/users/${name}`, { password: 'old' })
  const page = await enter(keys.root, `/identity?namespace=${namespace}`)
  await openPerson(page, 'ann (userpass)')
  await settled(page)

  const held = new Promise((resolve) => page.route('**/capabilities-self', (route) => {
    return route.request().postData().includes('bob/password') ? resolve(route) : route.fallback()
  }))
  await openPerson(page, 'bob (userpass)')
  const rights = await held // the page has rendered the person, and cannot finish loading
  await expect(button(page, 'Reset…'), 'offers of a reset without the password').toHaveCount(0)
  await rights.continue()
  await button(page, 'Reset…').click()
  await expect(page.getByLabel('Generate a new password'), 'the reset would keep the old password').toBeChecked()

  await button(page, 'Reset').click()
  await takePassword(page)
  equal(await accepted(post('auth/userpass/login/bob', { password: 'old' }, '')), false, 'a login with the old password')
})
