// A form opens with what is stored now, and its save keeps what others have changed.
import { confirm, isWrite, watchWrites } from './confirmations.mjs'
import { stored, written } from './edit-forms.mjs'
import { each, field, follow, openForm, submit, withRecords } from './form-fixtures.mjs'
import { click, look, withMount } from './form-lib.mjs'
import { absent, api, button, check, enter, equal, eventually, expect, keys, retype, setting, settled } from './lib.mjs'

/** What someone else changes in each record, by its path. It is never the field that the user edits. */
const theirChanges = [
  [/^auth\/r-ldap\/groups/, {}], // it has only one field
  [/^auth\/r-ldap\/users/, { groups: ['y'] }],
  [/^auth\/r-jwt\/config/, { default_role: 'theirs' }],
  [/^auth\//, { token_num_uses: 7 }],
  [/^r-pki\/roles/, { ttl: 120 }],
  [/urls$/, { issuing_certificates: ['http://theirs.example'] }],
  [/cluster$/, { path: 'https://theirs.example' }],
  [/crl$/, { ocsp_expiry: '2h' }],
  [/auto-tidy$/, { safety_buffer: 120 }],
  [/^r-db\/config/, { root_rotation_statements: ['SELECT 3;'] }],
  [/^r-db\/roles/, { default_ttl: 120 }],
  [/^r-transit/, { deletion_allowed: true }, '/config'],
  [/signs$/, { allowed_domains: 'theirs' }],
  [/otp$/, { port: 2223 }],
  [/oidc\/client/, { id_token_ttl: 120 }],
  [/oidc\/(provider|key)/, { allowed_client_ids: ['theirs'] }],
  [/oidc\/scope/, { template: '{ "theirs": 1 }' }],
  [/tune$/, { default_lease_ttl: 120 }],
  [/quotas\/(rate-limit|lease-count)/, { path: 'r-totp/' }],
  [/quotas\/config/, { enable_rate_limit_response_headers: true }],
  [/snapshot-auto/, { interval: '91h' }],
  [/autopilot/, { max_trailing_logs: 1001 }],
  [/cors$/, { allow_credentials: true }],
  [/mfa\/method/, { period: 46 }],
  [/^identity\/(entity|group)\//, { metadata: { note: 'theirs' } }],
  [/^secret\/metadata/, { delete_version_after: '2h' }],
]

/** The text, inputs and choices of the form that has `input`. */
const contentOf = (input) => input.evaluate(({ form }) => JSON.stringify([form.textContent, [...form.elements].map((e) => [e.value, e.checked])]))

/** Leaves the form and comes back without a reload, so that the app still has what it read. */
async function reopen(page, [, ...clicks], meanwhile) {
  const dialog = page.getByRole('dialog')
  if (await dialog.isVisible()) await button(dialog, 'Close').click()
  await click(page.getByRole('navigation', { name: 'Main' }), 'link', 'Tokens and leases')
  await page.getByRole('heading', { level: 1, name: /^Tokens/ }).waitFor()

  await meanwhile()
  await page.goBack()
  await follow(page, clicks.slice(clicks.findLastIndex((step) => step.startsWith('link ')) + 1))
}

/** Every edit form changes one field. All others stay as someone else left them. */
export const everyForm = () => withRecords(async (all) => {
  const page = await enter(keys.root)
  page.on('dialog', (d) => void d.accept())

  await each(all.filter((r) => r.edit), async ({ path, body, edit, change: [label, text, changed] }) => {
    const [, theirs, below = ''] = theirChanges.find(([pattern]) => pattern.test(path))
    const input = field(page, label)
    await openForm(page, edit)
    await input.waitFor()
    await settled(page)
    const old = await contentOf(input)

    await reopen(page, edit, () => api('POST', path + below, below ? theirs : { ...body, ...theirs }))
    const before = await stored(path)
    const showsTheirField = !/^(identity\/entity|auth\/r-ldap\/groups)/.test(path)
    if (showsTheirField) {
      await settled(page)
      const content = await contentOf(input)
      check(content !== old, 'the form shows the old record')
    }

    await input.fill(text)
    await written(page, () => submit(input))
    equal(await stored(path), { ...before, ...changed }, 'the record')
  })
})

const newEntity = async (name) => (await api('POST', 'identity/entity', { name })).data.id

/** A removed member stays removed, and a new one stays, whether that happens before the form opens or while it is open. */
export async function members() {
  const [ada, bob, eve, max] = await Promise.all(['r-ada', 'r-bob', 'r-eve', 'r-max'].map(newEntity))
  const { id } = (await api('POST', 'identity/group', { name: 'r-team', member_entity_ids: [ada, max], policies: ['granted'] })).data
  const group = `identity/group/id/${id}`
  const page = await enter(keys.root, `/identity/group/${id}`)
  const nav = page.getByRole('navigation', { name: 'Main' })
  await button(page, 'Remove r-ada').waitFor()

  await click(nav, 'link', 'People')
  await follow(page, ['tab Entities', 'link r-ada', 'button Edit groups', 'button Remove r-team', 'button Save'])
  await page.getByText('Not in any group.').waitFor()
  await click(nav, 'link', 'People')
  await follow(page, ['tab Groups', 'link r-team'])
  await button(page, 'Remove r-max').waitFor()
  await absent(button(page, 'Remove r-ada'), 'the removed member')

  await page.getByLabel('Add to member entities').selectOption(bob)
  await field(page, 'Policies').fill('mine')
  await api('POST', group, { member_entity_ids: [eve], policies: [] })
  await written(page, () => button(page, 'Save').click())

  const { member_entity_ids, policies } = await stored(group)
  equal([member_entity_ids.sort(), policies], [[bob, eve].sort(), ['mine']], 'members and policies')
  await button(page, 'Remove r-eve').waitFor()

  await api('DELETE', group)
  for (const entity of [ada, bob, eve, max]) await api('DELETE', `identity/entity/id/${entity}`)
}

/** The user decides about a field that someone else has changed too. */
export async function sameField() {
  await api('POST', 'sys/auth/both', { type: 'approle' })
  const path = 'auth/both/role/app'
  await api('POST', path, { token_ttl: '1h', token_policies: ['old', 'withdrawn'] })
  const page = await enter(keys.root, '/auth/both/role/edit/app')
  const ttl = field(page, 'Token TTL')
  const dialog = page.getByRole('alertdialog', { name: /^Someone else changed/ })
  const role = async () => {
    const { token_ttl, token_policies } = await stored(path)
    return [token_ttl / 3600, token_policies]
  }

  await ttl.fill('2h')
  await page.getByRole('combobox', { name: /policies/i }).fill('mine')
  await api('POST', path, { token_ttl: '3h', token_policies: ['old'] })
  const sent = watchWrites(page)
  await submit(ttl)
  await expect(dialog).toContainText(/Token TTL\s*Theirs\s*3h\s*Yours\s*2h/)
  await look(page, 'same-field')
  await confirm(page, 'Cancel')
  await settled(page)
  equal(sent, [], 'requests after Cancel')

  await submit(ttl)
  await confirm(page, 'Keep theirs')
  await eventually(role, [3, ['old', 'mine']], 'after keeping theirs')
  await expect(ttl).toHaveValue('3h')

  // A choice is about the value that the dialog showed.
  await ttl.fill('4h')
  await api('POST', path, { token_ttl: '5h' })
  await submit(ttl)
  await dialog.waitFor()
  await api('POST', path, { token_ttl: '6h' })
  await confirm(page, 'Overwrite theirs')
  await expect(dialog).toContainText('6h')
  await confirm(page, 'Overwrite theirs')
  await eventually(role, [4, ['old', 'mine']], 'after overwriting theirs')
  await api('DELETE', 'sys/auth/both')
}

async function saveWithoutResponse(page, path, arrives) {
  await page.route(`**/v1/${path}`, async (route) => {
    if (route.request().method() === 'GET') return route.fallback()
    if (arrives) await route.fetch()
    return route.fulfill({ status: 503, contentType: 'application/json', body: '{"errors":[]}' })
  })
  await page.getByRole('button', { name: /^Save/ }).click()
  await page.getByText('may or may not have been saved').waitFor()
  await page.unrouteAll()
}

/** A save can arrive although its response does not. The user can repeat it, or take it back. */
export async function lostResponse() {
  await api('POST', 'sys/auth/lost', { type: 'approle' })
  const path = 'auth/lost/role/app'
  await api('POST', path, { token_ttl: '1h', token_policies: ['old'] })
  const page = await enter(keys.root, '/auth/lost/role/edit/app')
  const ttl = field(page, 'Token TTL')

  for (const arrives of [true, false]) {
    await ttl.fill(arrives ? '24h' : '48h')
    await page.getByRole('combobox', { name: /policies/i }).fill('admin')
    await saveWithoutResponse(page, path, arrives)

    await button(page, 'Remove admin').click()
    await written(page, () => submit(ttl))
    const { token_ttl, token_policies } = await stored(path)
    equal([token_ttl / 3600, token_policies], [arrives ? 24 : 48, ['old']], `after a save that arrives: ${arrives}`)
    await expect(button(page, 'Save')).toBeDisabled()
  }
  await api('DELETE', 'sys/auth/lost')
}

/** Taking back a save that failed neither erases a stored password, nor overwrites what someone else has saved since. */
export async function takenBack() {
  await api('POST', 'sys/auth/back', { type: 'ldap' })
  await api('POST', 'auth/back/config', { url: setting.ldap.url, certificate: setting.ldap.ca, binddn: 'cn=reader', bindpass: 'stored' })
  const page = await enter(keys.root)
  await openForm(page, ['/auth/back', 'tab Configuration'])
  const password = page.locator('[data-field=bindpass] input')
  await password.fill('typed')
  await saveWithoutResponse(page, 'auth/back/config', false)

  await password.fill('')
  const [request] = await Promise.all([page.waitForRequest(isWrite), submit(password)])
  equal(request.postDataJSON(), {}, 'the second save')
  await page.getByText('Your earlier save may have changed').waitFor()

  // What is typed during a save is the next edit.
  await password.fill('first')
  await page.route('**/v1/auth/back/config', async (route) => {
    if (isWrite(route.request())) await password.fill('second')
    await route.fallback()
  })
  await written(page, () => submit(password))
  await settled(page)
  await page.unrouteAll()
  const [next] = await Promise.all([page.waitForRequest(isWrite), submit(password)])
  equal(next.postDataJSON(), { bindpass: 'second' }, 'the next save')
  await settled(page)
  await api('DELETE', 'sys/auth/back')

  const path = 'sys/policies/password/back'
  const policy = (length) => `length = ${length}\nrule "charset" { charset = "01" }\n`
  await api('POST', path, { policy: policy(8) })
  await openForm(page, ['/policies/passwords/edit/back'])
  const editor = page.getByRole('textbox', { name: /^Text of the/ })
  await retype(editor, policy(9))
  await saveWithoutResponse(page, path, false)

  await retype(editor, policy(8))
  await api('POST', path, { policy: policy(30) })
  await button(page, 'Save').click()
  await confirm(page, 'Keep theirs')
  await expect(editor).toContainText('length = 30')
  await api('DELETE', path)
}

/** Nobody can disable or delete their own entity, even with the rights for it. */
export async function ownEntity() {
  await api('POST', 'sys/auth/own', { type: 'userpass' })
  await api('POST', 'sys/policies/acl/own', { policy: 'path "identity/entity/id/{{identity.entity.id}}" { capabilities = ["read", "update", "delete"] }' })
  await api('POST', 'auth/own/users/ada', { password: 'correct horse', token_policies: ['own'] })
  const { auth } = await api('POST', 'auth/own/login/ada', { password: 'correct horse' }, '')

  const page = await enter(auth.client_token, `/identity/entity/${auth.entity_id}?tab=settings`)
  await button(page, 'Add an alias').waitFor()
  await absent(page.getByRole('checkbox', { name: /^Disabled/ }).or(button(page, 'Delete')), 'ways to lock herself out')
  await api('DELETE', 'auth/own/users/ada')
  await api('DELETE', 'sys/auth/own')
}

/** Both kinds of policy open with their current text. */
export async function policies() {
  const kinds = [
    ['acl', '/policies/edit/reopened', (n) => `path "v${n}" { capabilities = ["read"] }\n`],
    ['password', '/policies/passwords/edit/reopened', (n) => `# v${n}\nlength = 20\nrule "charset" { charset = "01" }\n`],
  ]
  for (const [kind, url, version] of kinds) {
    const path = `sys/policies/${kind}/reopened`
    await api('POST', path, { policy: version(1).replaceAll('\n', '\r\n') })
    const page = await enter(keys.root, url)
    const editor = page.getByRole('textbox', { name: /^Text of the/ })
    await expect(editor).toContainText('v1')

    await reopen(page, [url], () => api('POST', path, { policy: version(2) }))
    await expect(editor).toContainText('v2')

    await retype(editor, version(3))
    await api('POST', path, { policy: version(4) })
    await button(page, 'Save').click()
    await confirm(page, 'Keep theirs')
    await page.getByText('Nothing was saved.').waitFor()
    await expect(editor).toContainText('v4')

    await reopen(page, [url], () => api('DELETE', path))
    await page.getByText(/^There is no such/).waitFor()
    await page.close()
  }
}

/** Forms whose page stays open behind them, and that edit lists and maps. */
export const dialogs = () => withRecords(async () => {
  const page = await enter(keys.root)
  const save = () => written(page, () => button(page, 'Save').filter({ visible: true }).last().click())

  const rule = 'identity/mfa/login-enforcement/one'
  await openForm(page, ['/factors', 'tab Who needs one'])
  await button(page, 'one').waitFor()
  await api('POST', rule, { auth_method_types: ['ldap'] })
  await button(page, 'one').click()
  await expect(page.getByRole('checkbox', { name: 'ldap', exact: true })).toBeChecked()
  await page.getByRole('checkbox', { name: 'cert', exact: true }).check()
  await api('POST', rule, { auth_method_types: ['jwt', 'ldap'] })
  await save()
  equal((await stored(rule)).auth_method_types.sort(), ['cert', 'jwt', 'ldap'], 'the rule')

  const metadata = 'secret/metadata/one'
  await openForm(page, ['/secrets/secret%2F/show/one', 'tab Metadata', 'button Edit'])
  await field(page, 'Metadata key 2').fill('mine')
  await api('POST', metadata, { custom_metadata: { theirs: '1' } })
  await save()
  equal((await stored(metadata)).custom_metadata, { mine: '', theirs: '1' }, 'custom metadata')

  await button(page, 'Edit').waitFor()
  await settled(page)
  await api('POST', metadata, { rotate_after: '30d' })
  await button(page, 'Set due dates').click()
  await expect(field(page, 'Rotate after')).toHaveValue('30d')
  await field(page, 'Expires at').fill('2100-01-31')
  await save()
  const { rotate_after, expires_at } = await stored(metadata)
  equal([rotate_after, expires_at], ['720h0m0s', '2100-01-31T00:00:00Z'], 'due dates')

  const entity = await stored('identity/entity/name/one')
  const { accessor } = (await api('GET', 'sys/auth/r-jwt')).data
  const alias = `identity/entity-alias/id/${(await api('POST', 'identity/entity-alias', { name: 'old', mount_accessor: accessor, canonical_id: entity.id })).data.id}`
  await openForm(page, [`/identity/entity/${entity.id}`, 'tab Settings'])
  await button(page, 'Change old').waitFor()
  await api('POST', alias, { custom_metadata: { theirs: '1' } })
  await button(page, 'Change old').click()
  await expect(field(page, 'Alias metadata')).toHaveValue('theirs=1')
  await field(page, 'Name in the auth method').fill('new')
  await save()
  const { name, custom_metadata } = await stored(alias)
  equal([name, custom_metadata], ['new', { theirs: '1' }], 'the alias')

  await button(page, 'Change new').waitFor()
  await field(page, 'Metadata').fill(`${await field(page, 'Metadata').inputValue()}\nmine=1`)
  await save()
  equal((await stored('identity/entity/name/one')).metadata, { ...entity.metadata, mine: '1' }, 'metadata with line breaks')

  await api('POST', 'r-pki/root/generate/internal', { common_name: 'root', issuer_name: 'root', key_type: 'ec' })
  const { issuer_id } = await stored('r-pki/issuer/root')
  const issuer = `r-pki/issuer/${issuer_id}`
  await openForm(page, [`/secrets/r-pki%2F/show/issuers/${issuer_id}`, 'tab Settings'])
  await page.getByRole('checkbox', { name: 'Signs OCSP responses' }).uncheck()
  await api('POST', issuer, { issuer_name: 'root', usage: 'read-only,crl-signing,ocsp-signing' })
  await button(page, 'Save').click()
  await written(page, () => confirm(page, 'Restrict'))
  equal((await stored(issuer)).usage.split(',').sort(), ['crl-signing', 'read-only'], 'what the issuer signs')

  await button(page, 'Rename…').click()
  await field(page, 'Issuer name').fill('mine')
  await api('POST', issuer, { issuer_name: 'theirs' })
  await submit(field(page, 'Issuer name'))
  await confirm(page, 'Keep theirs')
  await page.getByRole('heading', { name: 'theirs', level: 1 }).waitFor()

  await openForm(page, ['/secrets/secret%2F/show/one'])
  await button(page, 'Edit a').waitFor()
  await api('POST', 'secret/data/one', { data: { theirs: 'b' }, options: { cas: 1 } })
  await click(page, 'link', 'New version')
  await expect(field(page, 'Key 1')).toHaveValue('theirs')
})

/** An emptied TTL returns to the server's, and the message says what an emptied field holds. */
export const emptiedFields = () => withMount('emptied', 'kv', async () => {
  const path = 'sys/mounts/emptied/tune'
  const defaults = await stored(path)
  await api('POST', path, { default_lease_ttl: '1h', max_lease_ttl: '2h' })
  const page = await enter(keys.root)

  await openForm(page, ['/secrets', 'button More about emptied/', 'menuitem Tune…'])
  await field(page, 'Default lease TTL').fill('')
  await field(page, 'Max lease TTL').fill('')
  await submit(field(page, 'Max lease TTL'))
  await page.getByText('emptied/ tuned. “Default lease TTL” is now 32d. “Max lease TTL” is now 32d.').waitFor()
  await expect(page.locator('.toast .invisible'), 'marks in a sentence').toHaveCount(0)
  equal(await stored(path), defaults, 'the settings')
})
