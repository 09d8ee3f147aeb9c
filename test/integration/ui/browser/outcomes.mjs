// A page claims only what the server did, and only for the input that it shows.
import { compareColumns } from './compare.mjs'
import { confirm } from './confirmations.mjs'
import { absent, api, both, button, enter, equal, eventually, expect, keys, setting, until } from './lib.mjs'

/** Checks the page as it is, and on a phone. */
export async function bothSizes(page, name) {
  const size = page.viewportSize()
  await both(page, name, { rules: true })
  await page.setViewportSize({ width: 360, height: 720 })
  await both(page, `small-${name}`)
  await page.setViewportSize(size)
}

/** Creates the records, a body by path, for one step. */
const withRecords = (records, step) => async () => {
  for (const [path, body] of Object.entries(records)) await api('POST', path, body)
  try {
    await step()
  } finally {
    for (const path of Object.keys(records).reverse()) await api('DELETE', path)
  }
}

const field = (page, label) => page.getByLabel(label, { exact: true }).filter({ visible: true }).and(page.locator('input, textarea, select'))

/** Submits the form, and checks that editing `label` clears the result. */
async function expectCleared(page, action, result, label) {
  await button(page, action).click()
  await result.waitFor()
  await field(page, label).first().pressSequentially('1')
  await absent(result, `the result of ${action} after an edit of ${label}`)
}

export const transit = withRecords({ 'sys/mounts/claims': { type: 'transit' } }, async () => {
  const text = '  two  spaces\n\n\tand lines'
  await api('POST', 'claims/keys/k', {})
  const { hmac } = (await api('POST', 'claims/hmac/k', { input: btoa(text) })).data
  const { ciphertext } = (await api('POST', 'claims/encrypt/k', { plaintext: btoa(text) })).data

  const page = await enter(keys.root, '/secrets/claims%2F/list/')
  const tab = (name) => page.getByRole('tab', { name, exact: true }).click()
  await page.getByRole('link', { name: 'k', exact: true }).click()
  await tab('Verify')
  await field(page, 'Text').fill(text)
  await field(page, 'HMAC').fill(hmac)
  const verdict = page.getByText('is valid for this input')
  await expectCleared(page, 'Verify', verdict, 'Text')

  const held = []
  await page.route('**/v1/claims/verify/k', (route) => held.push(route))
  await field(page, 'Text').fill(text)
  await button(page, 'Verify').click()
  await eventually(() => held.length, 1, 'requests in flight')
  await field(page, 'Text').fill('another text')
  await held[0].continue()
  await absent(verdict, 'a verdict that arrived after an edit')

  await tab('Decrypt')
  await field(page, 'Ciphertext').fill(ciphertext)
  await button(page, 'Decrypt').click()
  await button(page, 'Show the plaintext').click()
  await eventually(() => page.locator('code', { hasText: 'spaces' }).innerText(), text, 'the rendered plaintext')
  await bothSizes(page, 'transit-plaintext')

  await tab('Data key')
  await button(page, 'Create data key').click()
  const dataKey = page.locator('code', { hasText: 'vault:v1:' })
  await dataKey.waitFor()
  await field(page, 'Size').selectOption('512')
  await expect(dataKey, 'a data key after an edit').toBeVisible()
})

export const typedChecks = withRecords({ 'sys/auth/claims': { type: 'jwt' } }, async () => {
  const { accessor } = (await api('POST', 'auth/token/create', { policies: ['default'], display_name: 'claims', ttl: '5m' })).auth

  const tokens = await enter(keys.root, '/tokens?tab=lookup')
  await field(tokens, 'Accessor').fill(accessor)
  await expectCleared(tokens, 'Look up', tokens.getByRole('heading', { name: 'token-claims' }), 'Accessor')

  const tester = await enter(keys.root, '/policies?tab=test')
  await field(tester, 'Token').selectOption('accessor')
  await field(tester, 'Accessor').fill(accessor)
  await field(tester, 'Paths').fill('sys/mounts')
  await expectCleared(tester, 'Test', tester.getByText('No access.'), 'Accessor')

  await api('POST', 'auth/claims/config', { jwt_validation_pubkeys: setting.jwt.key })
  await api('POST', 'auth/claims/role/builds', { role_type: 'jwt', user_claim: 'sub', bound_audiences: 'strongroom' })
  const login = await enter(keys.root, '/auth')
  await login.getByRole('link', { name: 'claims/', exact: true }).click()
  await login.getByRole('tab', { name: 'Test a sign-in' }).click()
  await field(login, 'Token').fill(setting.jwt.token)
  await expectCleared(login, 'Test', login.getByText('Success:'), 'Token')
})

export const expiredCertificate = withRecords({ 'sys/mounts/claims': { type: 'pki' } }, async () => {
  await api('POST', 'claims/root/generate/internal', { common_name: 'Claims CA', key_type: 'ec', ttl: '1h' })
  await api('POST', 'claims/roles/any', { allow_any_name: true, key_type: 'ec' })
  const { expiration } = (await api('POST', 'claims/issue/any', { common_name: 'brief.example.com', ttl: '1s' })).data
  await until('the certificate has expired', () => Date.now() > expiration * 1000)

  const page = await enter(keys.root, '/secrets/claims%2F/list/?tab=certificates')
  await page.getByRole('link', { name: 'brief.example.com' }).click()
  await button(page, 'Revoke…').click()
  await confirm(page, 'Revoke')
  await page.getByText(/^Not revoked\. .* has already expired/).waitFor()
  await bothSizes(page, 'not-revoked')
})

/** A new leader's sys/ha-status lists only the leader. */
export async function newLeader() {
  const page = await enter(keys.root, '/secrets')
  await page.route('**/v1/sys/ha-status', async (route) => {
    const json = await api('GET', 'sys/ha-status')
    json.data.nodes = json.data.nodes.filter((node) => node.active_node)
    await route.fulfill({ json })
  })
  await page.goto(new URL('/ui/cluster?tab=nodes', page.url()).href)

  const states = () => page.getByRole('region', { name: 'Nodes' }).locator('[data-head="State"]').allInnerTexts()
  await eventually(async () => (await states()).sort(), ['leader', 'standby', 'standby'], 'the states of healthy nodes')
  await bothSizes(page, 'nodes-new-leader')
}

export const childToken = withRecords({ 'sys/auth/claims': { type: 'userpass' }, 'sys/policies/acl/claims': { policy: '# replaced below' } }, async () => {
  const rule = (path, ...capabilities) => `path "auth/token/${path}" { capabilities = ${JSON.stringify(capabilities)} }\n`
  await api('POST', 'auth/claims/users/ada', { password: 'correct horse', token_policies: 'claims', token_ttl: '1h' })

  for (const [policy, mayOrphan] of [[rule('create', 'update'), false], [rule('create', 'update', 'sudo'), true], [rule('create*', 'update'), true]]) {
    await api('POST', 'sys/policies/acl/claims', { policy })
    const session = (await api('POST', 'auth/claims/login/ada', { password: 'correct horse' }, '')).auth.client_token
    const page = await enter(session, '/tokens?tab=create')
    const dialog = page.getByRole('dialog', { name: 'New token' })
    await field(page, 'TTL').fill('720h')
    await page.getByText('it is revoked when you sign out').waitFor()

    if (mayOrphan) {
      await page.getByLabel('Orphan').waitFor()
      await bothSizes(page, 'token-form')
      await page.getByLabel('Orphan').check()
    } else {
      await absent(page.getByLabel('Orphan'), 'an option that the policy denies')
    }
    await button(page, 'Create token').click()
    await expect(dialog).toContainText('30 days')
    await expect(dialog.getByText('it is revoked when you sign out'), 'warnings').toHaveCount(mayOrphan ? 0 : 1)
    if (!mayOrphan) await bothSizes(page, 'token-child')

    const token = await field(dialog, 'Token').inputValue()
    await api('POST', 'auth/token/revoke-self', {}, session)
    const outlives = await api('POST', 'auth/token/revoke-self', {}, token).then(() => true, () => false)
    equal(outlives, mayOrphan, 'whether the token outlives its creator')
    await page.close()
  }
})

/** Needs a file audit device. */
export const auditLog = withRecords({ 'sys/auth/claims': { type: 'userpass' } }, async () => {
  await api('POST', 'auth/claims/users/denied-dora', { password: 'correct horse' })
  const token = (await api('POST', 'auth/claims/login/denied-dora', { password: 'correct horse' }, '')).auth.client_token
  await expect(api('GET', 'sys/policies/acl/claims', undefined, token)).rejects.toThrow('403')

  const page = await enter(keys.root, '/audit?path=nowhere/')
  await page.getByText('No records match').waitFor()
  await field(page, 'Path starts with').fill('sys/policies/acl/claims')
  await field(page, 'Who').fill('denied-dora')
  await absent(page.getByText('No records match'), 'the result of the previous filters')
  await bothSizes(page, 'audit-edited')

  await page.getByLabel('Errors only').check()
  await page.getByRole('region', { name: 'Audit records' }).getByRole('button', { name: 'sys/policies/acl/claims' }).click()
  await page.getByRole('link', { name: 'Why was this denied?' }).waitFor()
  await bothSizes(page, 'audit-denied')
  await page.getByRole('link', { name: 'Why was this denied?' }).click()
  await expect(page.getByRole('status').filter({ hasText: 'Denied' })).toHaveText('Denied read sys/policies/acl/claims')
  await expect(field(page, 'Person or role')).toHaveValue('denied-dora')
  await bothSizes(page, 'audit-explained')
})

export const inheritedMethod = withRecords({ 'sys/namespaces/claims': {} }, async () => {
  const { method_id } = (await api('POST', 'identity/mfa/method/totp', { issuer: 'Parent', method_name: 'inherited' })).data
  try {
    await api('POST', 'claims/identity/mfa/method/totp', { issuer: 'Child', method_name: 'own' })
    const page = await enter(keys.root, '/factors?namespace=claims')
    await button(page, 'Delete own').waitFor()

    const row = page.getByRole('row').filter({ hasText: 'inherited' })
    await expect(row).toContainText('managed in the root namespace')
    await absent(row.getByRole('button'), 'actions on a parent’s method')
    await bothSizes(page, 'factors-inherited')
  } finally {
    await api('DELETE', `identity/mfa/method/totp/${method_id}`)
  }
})

export const gaps = withRecords({ 'sys/mounts/claims': { type: 'kv-v2' } }, async () => {
  const secrets = { 'dev/db': { host: 'db' }, 'prod/db': { host: '' }, 'dev/mail': { host: 'mail' }, 'prod/mail': { host: 'mail' } }
  for (const [path, data] of Object.entries(secrets)) await api('POST', `claims/data/${path}`, { data })
  await api('DELETE', 'claims/data/prod/mail')

  const page = await enter(keys.root, '/secrets/claims%2F/list/')
  await compareColumns(page, ['dev/', 'prod/'])
  await button(page, 'Gaps (2)').click()
  await expect(page.locator('[data-head="prod/"] .badge')).toHaveText(['Empty', 'Deleted'])
  await bothSizes(page, 'compare-gaps')

  await button(page, 'Add host in prod/db').click()
  await page.getByRole('alertdialog').getByLabel('Value', { exact: true }).fill('prod-db')
  await button(page, 'Add value').click()
  await button(page, 'Gaps (1)').waitFor()
  equal((await api('GET', 'claims/data/prod/db')).data.data, { host: 'prod-db' }, 'the filled value')
})

export const destroyedMeanwhile = withRecords({ 'sys/mounts/claims': { type: 'kv-v2' } }, async () => {
  await api('POST', 'claims/data/db', { data: { a: 'b' } })
  await api('DELETE', 'claims/data/db')
  const page = await enter(keys.root, '/secrets/claims%2F/show/db')
  await button(page, 'Undelete').waitFor()

  await api('POST', 'claims/destroy/db', { versions: [1] })
  await button(page, 'Undelete').click()
  await page.getByText('Version 1 was destroyed. Nothing was changed.').waitFor()
})
