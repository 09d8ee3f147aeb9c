// Who may do what: policies, tokens, entities, and the keys that work for them.
import { confirm } from './confirmations.mjs'
import { absent, ada as login, api, both, check, concealed, enter, equal, eventually, expect, keys, narrowWindow, nodes, retype, settled, until, vault } from './lib.mjs'

const text = (page) => page.getByRole('textbox', { name: 'Text of the policy' })
const denied = async (promise) => check(await promise.then(() => false, (e) => / 40[03] /.test(e.message)), 'it was not refused')

/** A policy with a fault is refused at its line; mended, it holds. Another editor's change is not overwritten unseen. */
export async function policies() {
  const page = await enter(keys.root, '/policies')
  await page.getByRole('link', { name: 'default' }).waitFor()
  await both(page, 'policies')
  const slow = '**/sys/internal/specs/openapi' // what is typed before the paths are known is completed too
  await page.route(slow, async (route) => { await new Promise((r) => setTimeout(r, 1000)); await route.continue() })
  await page.getByRole('link', { name: 'Create policy' }).click()
  await page.getByLabel('Name', { exact: true }).fill('payments')
  await retype(text(page), '\n')
  await text(page).pressSequentially('path "secret/met')
  await page.getByRole('option', { name: /^secret\/metadata\/\*/ }).waitFor()
  await page.unroute(slow)
  await page.keyboard.press('Escape')
  await typesFasterThanItRenders(page)
  await retype(text(page), 'path "secret/data/payments/*" {\n  capabilites = ["read"]\n}\n')
  await page.getByRole('button', { name: 'Create', exact: true }).click()
  await page.getByRole('alert').filter({ hasText: 'line 2' }).waitFor()
  await eventually(() => page.locator('.cm-lintRange-error').allInnerTexts(), ['  capabilites = ["read"]'], 'what is marked')
  await both(page, 'policy-fault')
  await formOfRules(page)
  await page.getByRole('button', { name: 'Create', exact: true }).click()
  await page.getByRole('heading', { name: 'payments', level: 1 }).waitFor()
  equal((await api('GET', 'sys/policies/acl/payments')).data.policy,
    '# who pays\npath "secret/data/payments/*" {\n  capabilities = ["read"]\n}\n\npath "secret/metadata/payments/*" {\n  capabilities = ["read", "list"]\n}\n', 'the text')
  const { auth } = await api('POST', 'auth/token/create', { policies: ['payments'], ttl: '1h' })
  await denied(api('POST', 'secret/data/payments/a', { data: {} }, auth.client_token))

  await api('POST', 'sys/policies/acl/payments', { policy: 'path "secret/data/payments/*" { capabilities = ["list"] }' })
  await retype(text(page), 'path "secret/data/payments/*" {\n  capabilities = ["read", "create"]\n}\n')
  await page.getByRole('button', { name: 'Save', exact: true }).click()
  await page.getByText('Someone else changed this').waitFor()
  check((await api('GET', 'sys/policies/acl/payments')).data.policy.includes('list'), 'the other change was overwritten unseen')
  await page.getByRole('button', { name: 'Overwrite theirs' }).click()
  await until('the policy is saved', async () => (await api('GET', 'sys/policies/acl/payments')).data.policy.includes('create'))
  await api('POST', 'secret/data/payments/a', { data: { a: 'b' } }, auth.client_token)

  await page.getByRole('link', { name: 'Policies' }).first().click()
  await page.getByRole('tab', { name: 'Test a token' }).click()
  await page.getByLabel('Token', { exact: true }).selectOption('accessor')
  await page.getByLabel('Accessor').fill(auth.accessor)
  await page.getByLabel('Paths').fill('secret/data/payments/a\nsys/mounts')
  await page.getByRole('button', { name: 'Test', exact: true }).click()
  const row = (path) => page.getByRole('row').filter({ hasText: path })
  await row('secret/data/payments/a').getByText('create').waitFor()
  await row('sys/mounts').getByText('deny').waitFor()
  await both(page, 'policy-test')

  await page.getByRole('tab', { name: 'Policies' }).click()
  await page.getByRole('link', { name: 'payments' }).click()
  await page.getByRole('button', { name: 'Delete' }).click()
  await page.getByLabel('Type payments to confirm').fill('payments')
  await page.getByRole('alertdialog').getByRole('button', { name: 'Delete' }).click()
  await page.getByRole('link', { name: 'default' }).waitFor()
  await denied(api('POST', 'secret/data/payments/a', { data: {} }, auth.client_token))
}

/** Keystrokes that arrive between two renders are not lost. */
async function typesFasterThanItRenders(page) {
  const typed = 'abcdefghij'.repeat(10)
  await retype(text(page), '#')
  await page.evaluate(async (all) => {
    for (const character of all) {
      document.execCommand('insertText', false, character)
      await new Promise((next) => { const { port1, port2 } = new MessageChannel(); port1.onmessage = next; port2.postMessage(0) })
    }
  }, typed)
  await eventually(() => text(page).innerText(), '#' + typed, 'what was typed quickly')
}

/** The form beside the text follows it, and changes only what it is about. */
async function formOfRules(page) {
  const rules = page.getByRole('region', { name: 'Rules' })
  await retype(text(page), '{"path": {}}')
  await page.getByText('This policy cannot be shown as a form').waitFor()
  await retype(text(page), '# who pays\npath "secret/data/payments/*" {\n  capabilities = ["read"]\n}\n')
  await expect(rules.getByLabel('Path 1'), 'the form follows the text').toHaveValue('secret/data/payments/*')
  await rules.getByRole('button', { name: 'Add a path' }).click()
  await rules.getByLabel('Path 2').fill('secret/metadata/payments/*')
  await rules.getByRole('group', { name: 'Rule 2' }).getByLabel('list').check()
  await both(page, 'policy-form')
}

/** A password policy: its fault is said, it makes a sample, it is changed and deleted. */
export async function passwords() {
  const page = await enter(keys.root, '/policies')
  await page.getByRole('tab', { name: 'Passwords' }).click()
  await page.getByText('No password policies yet').waitFor()
  await both(page, 'passwords-none')
  await page.getByRole('link', { name: 'Create password policy' }).click()
  const text = page.getByRole('textbox', { name: 'Text of the password policy' })
  await page.getByLabel('Name', { exact: true }).fill('pins')
  await retype(text, 'length = 2\nrule "charset" {\n  charset = "0123456789"\n  min-chars = 9\n}\n')
  await page.getByRole('button', { name: 'Create', exact: true }).click()
  await page.getByRole('alert').filter({ hasText: 'password policy' }).waitFor()
  await retype(text, 'length = 12\nrule "charset" {\n  charset = "0123456789"\n}\n')
  await page.getByRole('button', { name: 'Create', exact: true }).click()
  await page.getByRole('heading', { name: 'pins', level: 1 }).waitFor()
  await page.getByRole('button', { name: 'Generate a sample' }).click()
  await page.locator('code').filter({ hasText: /^[0-9]{12}$/ }).waitFor()
  await both(page, 'password-policy')
  await retype(text, 'length = 6\nrule "charset" {\n  charset = "0123456789"\n}\n')
  await page.getByRole('button', { name: 'Save', exact: true }).click()
  await until('it is saved', async () => (await api('GET', 'sys/policies/password/pins')).data.policy.includes('length = 6'))
  await page.getByRole('button', { name: 'Generate a sample' }).click()
  await page.locator('code').filter({ hasText: /^[0-9]{6}$/ }).waitFor()
  await page.getByRole('button', { name: 'Delete' }).click()
  await page.getByLabel('Type pins to confirm').fill('pins')
  await page.getByRole('alertdialog').getByRole('button', { name: 'Delete' }).click()
  await until('it is gone', () => api('GET', 'sys/policies/password/pins').then(() => false, (e) => e.message.includes('404')))
}

/** A token is looked up, renewed and revoked; all below a prefix are. */
export async function tokens() {
  const ada = await login()
  const { auth } = await api('POST', 'auth/token/create', { policies: ['app'], ttl: '1h', display_name: 'batch-job' })
  const page = await enter(keys.root, '/tokens?tab=lookup')
  await page.getByLabel('Accessor').fill(auth.accessor)
  await page.getByRole('button', { name: 'Look up' }).click()
  await page.getByRole('heading', { name: 'token-batch-job' }).waitFor()
  await both(page, 'token')
  await page.getByRole('button', { name: 'Revoke…' }).click()
  await page.getByRole('alertdialog').getByRole('button', { name: 'Revoke' }).click()
  await denied(until('it is revoked', async () => { await api('GET', 'auth/token/lookup-self', undefined, auth.client_token); return false }))

  await page.getByRole('tab', { name: 'Create a token' }).click()
  await page.getByLabel('Policies').fill('app')
  await page.getByRole('button', { name: 'Create token' }).click()
  await page.getByRole('dialog').getByRole('button', { name: 'Copy', exact: true }).click()
  const made = await page.evaluate(() => navigator.clipboard.readText())
  await both(page, 'token-made')
  equal((await api('GET', 'auth/token/lookup-self', undefined, made)).data.policies, ['app', 'default'], 'the token that was made')
  await page.getByRole('dialog').getByRole('button', { name: 'Done' }).click()

  const { data: { accessor } } = await api('GET', 'auth/token/lookup-self', undefined, made)
  await page.getByRole('tab', { name: 'All tokens' }).click()
  const row = page.getByRole('row').filter({ hasText: accessor })
  await row.or(page.getByRole('button', { name: 'Show more' })).first().waitFor()
  await page.getByLabel('Filter by name or accessor').fill(accessor)
  await row.getByTitle(/^in (59 minutes|1 hour) /).waitFor()
  await expect(row, 'the token in the list').toHaveText(/\btoken\s+app\s+default\s/, { useInnerText: true })
  await both(page, 'tokens')
  await row.getByRole('button').click()
  await page.getByRole('button', { name: 'Revoke…' }).waitFor() // it is looked up at once

  await page.getByRole('tab', { name: 'Leases' }).click()
  for (const part of ['auth/', 'userpass/', 'login/', 'ada/']) await page.getByRole('region', { name: 'Leases' }).getByRole('button', { name: part, exact: true }).click()
  await both(page, 'leases')
  await page.getByRole('region', { name: 'Leases' }).getByRole('button').first().click()
  const lease = page.getByRole('dialog', { name: 'Lease' })
  await lease.getByText('Expires').waitFor()
  await both(page, 'lease')
  const lease_id = await lease.locator('code').first().innerText()
  await lease.getByText('belongs to a token').waitFor()
  await absent(lease.getByRole('button', { name: 'Renew' }), 'offers to renew what the server does not renew here')
  await lease.getByRole('button', { name: 'Revoke' }).click()
  await confirm(page, 'Revoke')
  await lease.waitFor({ state: 'detached' })
  await denied(api('POST', 'sys/leases/lookup', { lease_id }))
  const another = await login()
  await until('its lease is listed', async () => {
    await page.getByRole('button', { name: 'login', exact: true }).click()
    await page.getByRole('region', { name: 'Leases' }).getByRole('button', { name: 'ada/', exact: true }).click()
    return page.getByRole('button', { name: 'Revoke all…' }).isVisible()
  })
  await page.getByRole('button', { name: 'Revoke all…' }).click()
  await page.getByLabel(/^Type .* to confirm$/).fill('ada')
  await page.getByRole('alertdialog').getByRole('button', { name: 'Revoke all' }).click()
  await page.getByText('No leases').waitFor()
  for (const t of [ada, another]) await denied(api('GET', 'auth/token/lookup-self', undefined, t.client_token))
}

/** An entity is put into a group, and its token has the group's policies; two entities become one. */
export async function identity() {
  await api('POST', 'sys/policies/acl/lift', { policy: 'path "secret/data/lift" { capabilities = ["read"] }' })
  await vault('kv', 'put', 'secret/lift', 'a=b')
  const ada = await login()
  await denied(api('GET', 'secret/data/lift', undefined, ada.client_token))
  const other = (await api('POST', 'identity/entity', { name: 'ada-elsewhere' })).data.id
  const outside = (await api('POST', 'identity/group', { name: 'outside', type: 'external' })).data.id
  const page = await enter(keys.root, '/identity?tab=entity')
  await page.getByText('ada at auth/userpass/').waitFor()
  await both(page, 'entities')
  const name = 'ada (userpass)'
  await page.getByRole('tab', { name: 'Groups' }).click()
  await page.getByRole('button', { name: 'Create group' }).click()
  await page.getByRole('dialog').getByLabel('Name').fill('operators')
  await page.getByRole('dialog').getByRole('button', { name: 'Create' }).click()
  await page.getByRole('heading', { name: 'operators', level: 1 }).waitFor()
  await page.getByLabel('Policies').fill('lift')
  await page.getByLabel('Add to member entities').selectOption({ label: name })
  await both(page, 'group')
  await page.getByRole('button', { name: 'Save', exact: true }).click()
  await until('the group gives its policies', () => api('GET', 'secret/data/lift', undefined, ada.client_token).then(() => true, () => false))

  await page.getByRole('link', { name: 'People' }).first().click()
  await page.getByRole('link', { name, exact: true }).click()
  await page.getByRole('tab', { name: 'Settings' }).click()
  await page.getByRole('button', { name: 'Merge entities into this one…' }).click()
  await page.getByRole('dialog').getByLabel('Add to entities to merge').selectOption({ label: 'ada-elsewhere' })
  await page.getByRole('dialog').getByRole('button', { name: 'Merge', exact: true }).click()
  await confirm(page, 'Merge')
  await page.getByRole('dialog').waitFor({ state: 'hidden' })
  equal((await api('GET', `identity/entity/id/${ada.entity_id}`)).data.merged_entity_ids, [other], 'what was merged')
  await both(page, 'entity')

  // An alias is given, changed and taken away; so is the alias of an external group.
  await page.getByRole('button', { name: 'Add an alias' }).click()
  const dialog = page.getByRole('dialog')
  await dialog.getByLabel('Auth method', { exact: true }).selectOption('approle/')
  await dialog.getByLabel('Name in the auth method').fill('a-role-id')
  await dialog.getByLabel('Alias metadata').fill('team=storage')
  await both(page, 'entity-alias')
  await dialog.getByRole('button', { name: 'Add' }).click()
  await dialog.waitFor({ state: 'detached' })
  const aliases = async () => (await api('GET', `identity/entity/id/${ada.entity_id}`)).data.aliases.filter((a) => a.mount_path === 'auth/approle/').map((a) => [a.name, a.custom_metadata])
  await page.getByText('team=storage').waitFor()
  equal(await aliases(), [['a-role-id', { team: 'storage' }]], 'the alias')
  await page.getByRole('button', { name: 'Change a-role-id' }).click()
  await dialog.getByLabel('Name in the auth method').fill('another-role-id')
  await dialog.getByLabel('Alias metadata').fill('team=compute')
  await dialog.getByRole('button', { name: 'Save' }).click()
  await dialog.waitFor({ state: 'detached' })
  await page.getByText('team=compute').waitFor()
  equal(await aliases(), [['another-role-id', { team: 'compute' }]], 'the changed alias')
  await page.getByRole('button', { name: 'Remove another-role-id' }).click()
  await page.getByRole('alertdialog').getByRole('button', { name: 'Remove' }).click()
  await until('the alias is gone', async () => (await aliases()).length === 0)

  await page.getByRole('link', { name: 'People' }).first().click()
  await page.getByRole('tab', { name: 'Groups' }).click()
  await page.getByRole('link', { name: 'outside' }).click()
  await page.getByRole('button', { name: 'Set', exact: true }).click()
  await dialog.getByLabel('Name in the auth method').fill('admins')
  await dialog.getByRole('button', { name: 'Add' }).click()
  await page.getByRole('button', { name: 'Change', exact: true }).click()
  await dialog.getByLabel('Name in the auth method').fill('operators')
  await dialog.getByRole('button', { name: 'Save' }).click()
  await until('the group has its alias', async () => (await api('GET', `identity/group/id/${outside}`)).data.alias.name === 'operators')
  await both(page, 'group-external')
  await page.getByRole('button', { name: 'Remove', exact: true }).click()
  await page.getByRole('alertdialog').getByRole('button', { name: 'Remove' }).click()
  await until('the group has none', async () => !(await api('GET', `identity/group/id/${outside}`)).data.alias?.name)
}

/** A key encrypts, is rotated, decrypts what it encrypted before, and does all else that keys do. */
export async function transit() {
  await api('POST', 'sys/mounts/transit', { type: 'transit' })
  const page = await enter(keys.root, '/secrets/transit%2F/list/')
  await page.getByRole('button', { name: 'Create key' }).click()
  await page.getByRole('dialog').getByLabel('Name').fill('orders')
  await page.getByRole('dialog').getByRole('button', { name: 'Create' }).click()
  await page.getByRole('link', { name: 'orders' }).click()
  const tool = async (name) => {
    await page.getByRole('tab', { name, exact: true }).click()
    const panel = page.getByRole('tabpanel', { name, exact: true })
    const form = panel.getByRole('form', { name, exact: true })
    return { panel, form, run: () => form.getByRole('button').last().click(), text: (re) => panel.locator('code').filter({ hasText: re }).innerText() }
  }
  const plain = 'größer als ASCII ✓'
  const encrypt = await tool('Encrypt')
  await encrypt.form.getByLabel('Text').fill(plain)
  await encrypt.run()
  const ciphertext = await encrypt.text(/^vault:v1:/)
  await both(page, 'transit')
  await page.getByRole('button', { name: 'Rotate…' }).click()
  await page.getByRole('alertdialog').getByRole('button', { name: 'Rotate' }).click()
  await page.getByText('version 2').waitFor()
  const decrypt = await tool('Decrypt')
  await decrypt.form.getByLabel('Ciphertext').fill(ciphertext)
  await decrypt.run()
  await decrypt.panel.getByRole('button', { name: 'Show the plaintext' }).click()
  await decrypt.panel.getByText(plain).waitFor()
  const rewrap = await tool('Rewrap')
  await rewrap.form.getByLabel('Ciphertext').fill(ciphertext)
  await rewrap.run()
  const again = (await api('POST', 'transit/decrypt/orders', { ciphertext: await rewrap.text(/^vault:v2:/) })).data.plaintext
  equal(Buffer.from(again, 'base64').toString(), plain, 'what was rewrapped')
  const datakey = await tool('Data key')
  await datakey.form.getByLabel('Size').selectOption('512 bits')
  await datakey.run()
  equal(Buffer.from((await api('POST', 'transit/decrypt/orders', { ciphertext: await datakey.text(/^vault:v2:/) })).data.plaintext, 'base64').length, 64, 'bytes of the data key')
  await concealed(datakey.panel.getByText('Key, in base64'), 'keys that were shown unasked')
  await datakey.form.getByText('Also show the key in plain text').click()
  await datakey.run()
  await page.getByRole('alertdialog').getByRole('button', { name: 'Continue' }).click() // the first data key was not saved
  await datakey.panel.getByRole('button', { name: 'Show the key' }).click()
  equal((await api('POST', 'transit/decrypt/orders', { ciphertext: await datakey.text(/^vault:v2:/) })).data.plaintext, await datakey.text(/^[A-Za-z0-9+/=]+$/), 'the data key')
  await both(page, 'transit-datakey')
  const hmac = await tool('HMAC')
  await hmac.form.getByLabel('Text').fill(plain)
  await hmac.run()
  const mac = await hmac.text(/^vault:v2:/)
  const verify = await tool('Verify')
  await verify.form.getByLabel('Text').fill(plain)
  await verify.form.getByLabel('HMAC').fill(mac)
  await verify.run()
  await verify.panel.getByText('The signature or HMAC is valid for this input').waitFor()
  await verify.form.getByLabel('Text').fill(plain + '!')
  await verify.run()
  await verify.panel.getByText('The signature or HMAC is not valid for this input and key').waitFor()
  await tool('Encrypt')
  await expect(encrypt.form.getByLabel('Text'), 'what was typed into another tool').toHaveValue(plain)

  // A key that signs: its signatures, and its HMACs, are verified by the same tool.
  await api('POST', 'transit/keys/signer', { type: 'ecdsa-p256' })
  await page.goto(nodes[0] + '/ui/secrets/transit%2F/show/signer')
  const proofs = []
  for (const [name, re] of [['Sign', /^vault:v1:/], ['HMAC', /^vault:v1:/]]) {
    const t = await tool(name)
    await t.form.getByLabel('Text').fill(plain)
    await t.run()
    proofs.push(await t.text(re))
  }
  equal((await api('POST', 'transit/verify/signer', { input: Buffer.from(plain).toString('base64'), signature: proofs[0] })).data.valid, true, 'the signature')
  for (const proof of proofs) {
    const t = await tool('Verify')
    await t.form.getByLabel('Text').fill(plain)
    await t.form.getByLabel('Signature or HMAC').fill(proof)
    await t.run()
    await t.panel.getByText('The signature or HMAC is valid for this input').waitFor()
    await t.form.getByLabel('Text').fill('another')
    await t.run()
    await t.panel.getByText('The signature or HMAC is not valid for this input and key').waitFor()
  }
  await both(page, 'transit-verify')
}

/** A namespace is made, entered, left and deleted. */
export async function namespaces() {
  const page = await enter(keys.root, '/namespaces')
  await page.getByText('No namespaces yet').waitFor()
  await page.getByRole('button', { name: 'Create namespace' }).click()
  await page.getByRole('dialog').getByLabel('Name').fill('team-a')
  await page.getByRole('dialog').getByRole('button', { name: 'Create' }).click()
  await page.getByRole('button', { name: 'team-a/' }).click()
  await page.getByRole('button', { name: 'Up' }).click()
  await page.getByRole('button', { name: 'Delete team-a' }).waitFor()
  await both(page, 'namespaces')
  await narrowWindow('namespaces', '/namespaces') // with the picker at the top
  await page.getByRole('button', { name: 'Delete team-a' }).click()
  await page.getByLabel('Type team-a to confirm').fill('team-a')
  await page.getByRole('alertdialog').getByRole('button', { name: 'Delete' }).click()
  await page.getByText('No namespaces yet').waitFor()
}

/** A token with a narrow policy sees one page of these, and no button that it may not press. */
export async function narrowAccess() {
  await api('POST', 'sys/policies/acl/looks-at-policies', { policy: 'path "sys/policies/acl" { capabilities = ["list"] }\npath "sys/policies/acl/*" { capabilities = ["read"] }' })
  const { auth } = await api('POST', 'auth/token/create', { policies: ['looks-at-policies'], ttl: '1h' })
  const page = await enter(auth.client_token, '/policies')
  await page.getByRole('link', { name: 'default' }).waitFor()
  await settled(page)
  await eventually(() => page.locator('nav[aria-label="Main"]').getByRole('link').allInnerTexts(), ['Start', 'Secrets', 'Policies'], 'what is offered')

  await page.locator('.account-name').last().click()
  await page.getByRole('menuitem', { name: 'Session details…' }).click()
  const mine = page.getByRole('dialog', { name: 'Your session' })
  await mine.getByText('looks-at-policies').waitFor()
  await both(page, 'who-you-are')
  await mine.getByRole('button', { name: 'Copy token' }).click()
  await until('the token is copied', async () => await page.evaluate(() => navigator.clipboard.readText()) === auth.client_token)
  await mine.getByRole('button', { name: 'Close' }).last().click()
  await absent(page.getByRole('link', { name: 'Create policy' }), 'offers to create')
  await page.getByRole('link', { name: 'default' }).click()
  await page.getByText('may read this policy but not change it').waitFor()
  await text(page).waitFor()
  await absent(page.getByText('Ctrl+Space completes'), 'says how to type where nobody may')
  await absent(page.getByRole('button', { name: /^(Save|Delete)$/ }), 'offers to change')
  await both(page, 'policy-read-only')
}

/** Names and metadata that look like HTML are text here too. */
export async function accessMarkup() {
  const evil = `<img src=x onerror="window.owned=1">`
  await api('POST', `sys/policies/acl/${encodeURIComponent(evil)}`, { policy: `# ${evil}</script>\npath "a" { capabilities = ["read"] }` })
  await api('POST', 'identity/entity', { name: evil, metadata: { [evil]: evil } })
  await api('POST', 'auth/token/roles/' + encodeURIComponent('"><svg onload=window.owned=1>'), { allowed_policies: [evil] })
  await api('POST', 'sys/auth/evil', { type: 'userpass', description: evil })
  const { id: of } = (await api('POST', 'identity/entity', { name: 'has-a-strange-alias' })).data
  const { accessor } = (await api('GET', 'sys/auth')).data['userpass/']
  await api('POST', 'identity/entity-alias', { name: evil, mount_accessor: accessor, canonical_id: of, custom_metadata: { [evil]: evil } })
  await api('POST', `sys/policies/password/${encodeURIComponent(evil)}`, { policy: `# ${evil}\nlength = 8\nrule "charset" { charset = "<>&\\"'abc" }` })
  await api('POST', `sys/quotas/rate-limit/${encodeURIComponent(evil)}`, { rate: 1e6 })
  const page = await enter(keys.root, '/quotas')
  await page.getByRole('button', { name: evil, exact: true }).click()
  await page.getByRole('dialog', { name: evil }).getByRole('button', { name: 'Cancel' }).click()
  await page.getByRole('button', { name: `Delete ${evil}` }).click()
  await page.getByRole('alertdialog').getByRole('button', { name: 'Delete' }).click()
  await page.getByText('No rate limit yet').waitFor()
  await page.getByRole('link', { name: 'Policies' }).click()
  await page.getByRole('tab', { name: 'Passwords' }).click()
  await page.getByRole('link', { name: evil }).click()
  await page.getByRole('heading', { name: evil, level: 1 }).waitFor()
  await page.getByRole('textbox', { name: 'Text of the password policy' }).getByText(evil).waitFor()
  await page.getByRole('button', { name: 'Generate a sample' }).click()
  await page.locator('code').filter({ hasText: /^[<>&"'abc]{8}$/ }).waitFor()
  await page.getByRole('link', { name: 'People', exact: true }).click()
  await page.getByRole('link', { name: 'has-a-strange-alias' }).click()
  await page.getByRole('tab', { name: 'Settings' }).click()
  await page.getByRole('cell', { name: evil, exact: true }).waitFor()
  await page.getByRole('cell', { name: `${evil}=${evil}` }).waitFor()
  await page.getByRole('link', { name: 'Policies' }).click()
  await page.getByRole('link', { name: evil }).click()
  await page.getByRole('heading', { name: evil, level: 1 }).waitFor()
  await text(page).getByText('</script>').waitFor()
  await page.getByRole('link', { name: 'People', exact: true }).click()
  await page.getByRole('link', { name: evil }).click()
  await page.getByRole('heading', { name: evil, level: 1 }).waitFor()
  await page.getByRole('tab', { name: 'Settings' }).click()
  await expect(page.getByLabel('Metadata'), 'the metadata').toHaveValue(`${JSON.stringify(evil)}=${evil}`) // the key has a “=”
  await page.getByRole('link', { name: 'Auth methods' }).click()
  await page.getByRole('cell', { name: evil }).waitFor()
  await page.getByRole('link', { name: 'token/' }).click()
  await page.getByRole('link', { name: '"><svg' }).click()
  await page.getByRole('heading', { name: '"><svg', level: 1 }).waitFor()
  equal(await page.evaluate(() => window.owned), undefined, 'a script of a name ran')
}

/** All of these pages in a narrow window. */
export async function smallAccess() {
  await api('POST', 'sys/auth/kubernetes', { type: 'kubernetes' })
  await api('POST', 'auth/kubernetes/role/shop', { bound_service_account_names: ['shop', 'shop-worker'], bound_service_account_namespaces: ['prod'], token_policies: ['app'], token_ttl: '30m' })

  for (const [name, path] of [['policies', '/policies'], ['methods', '/auth'], ['role', '/auth/kubernetes/role/edit/shop'], ['entities', '/identity'], ['tokens', '/tokens'], ['factors', '/factors'], ['account', '/account'], ['password-policy', '/policies/passwords/create'], ['jwt-role', '/auth/jwt/role/create'], ['transit', '/secrets/transit%2F/show/orders']]) {
    const page = await enter(keys.root, path, { width: 360, height: 720 })
    await page.getByRole('heading', { level: 1 }).waitFor()
    await both(page, `small-${name}`)
    await page.close()
  }
}
