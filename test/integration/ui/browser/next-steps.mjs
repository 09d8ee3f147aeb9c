// Pages that once left their user with no way to go on.
import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { click, fill, look, withMount, withNamespace } from './form-lib.mjs'
import { absent, api, button, enter, equal, eventually, expect, keys, lacksSecret, nodes, open, takeComplaints, tokenWith } from './lib.mjs'

const password = 'correct horse'
const logIn = (namespace, secret) => api('POST', `${namespace}/auth/userpass/login/nora`, { password: secret }, '')

/** Calls `use` with a namespace that has the user nora. */
const withUser = (namespace, use) => withNamespace(namespace, async () => {
  await api('POST', `${namespace}/sys/auth/userpass`, { type: 'userpass' })
  await api('POST', `${namespace}/auth/userpass/users/nora`, { password })
  await use()
})

async function openMove(page, name, to) {
  await click(page, 'button', `More about ${name}`)
  await click(page, 'menuitem', 'Move…')
  await fill(page, { 'New path': to })
  await click(page, 'button', 'Move…')
  return page.getByRole('alertdialog')
}

/** An administrator whose only rule is for "*", as earlier releases created them. */
export const leases = () => withUser('leasing', async () => {
  await api('POST', 'leasing/sys/policies/acl/all', { policy: 'path "*" { capabilities = ["read", "update", "list", "sudo"] }' })
  await api('POST', 'leasing/auth/userpass/users/nora', { token_policies: 'all' })
  for (const path of ['ssh/eu', 'unused']) await api('POST', `leasing/sys/mounts/${path}`, { type: 'ssh' })
  await api('POST', 'leasing/ssh/eu/roles/otp', { key_type: 'otp', default_user: 'deploy', cidr_list: '192.0.2.0/24' })
  await api('POST', 'leasing/ssh/eu/creds/otp', { ip: '192.0.2.1' })

  const page = await enter((await logIn('leasing', password)).auth.client_token, '/tokens?tab=leases&namespace=leasing')
  const rows = page.getByRole('region', { name: 'Leases', exact: true }).getByRole('button')
  await expect(rows).toHaveText(['auth/', 'ssh/'])
  await look(page, 'leases-by-mount')
  await rows.last().click()
  await expect(rows).toHaveText(['eu/'])
})

export const lockout = () => withUser('locked', async () => {
  const { auth } = await logIn('locked', password)
  await api('POST', 'locked/auth/userpass/users/other', { password })
  for (let i = 0; i < 5; i++) await logIn('locked', 'wrong').catch(() => {})

  const other = await enter(keys.root, '/identity/user/userpass/other?namespace=locked')
  await absent(other.getByText('is locked out'), 'the lockout of another user')

  const path = `/identity/entity/${auth.entity_id}?namespace=locked`
  const reader = await enter(await tokenWith({ 'locked/*': ['read', 'list'] }, 'lockout-reader'), path)
  await reader.getByText('nora is locked out').waitFor()
  await absent(button(reader, 'Unlock'), 'a button that would be denied')

  const page = await enter(keys.root, path)
  await page.getByText('nora is locked out').waitFor()
  await look(page, 'locked-out')
  await click(page, 'button', 'Unlock')
  await page.getByText('nora was unlocked.').waitFor()
  await absent(page.getByText('is locked out'), 'the lockout')
  await logIn('locked', password)
})

/** The root namespace lists its userpass method, and hers does not. */
export const namespaceAtSignIn = () => withUser('branch', async () => {
  await api('POST', 'sys/auth/head-office', { type: 'userpass', config: { listing_visibility: 'unauth' } })
  try {
    await api('POST', 'auth/head-office/users/known', { password: 'another password' })
    const page = await open(`${nodes[0]}/ui/`)
    await page.getByLabel('Method', { exact: true }).selectOption('userpass@head-office')

    const refusals = []
    for (const Username of ['known', 'nora']) {
      await fill(page, { Username, Password: password })
      await Promise.all([page.waitForResponse(/\/login\//), click(page, 'button', 'Sign in')])
      await page.getByText('You tried the root namespace').waitFor()
      refusals.push(await page.locator('form').innerText())
    }
    equal(refusals[0], refusals[1], 'the page for a user that exists, and for one that does not')

    await click(page, 'button', 'Enter your namespace')
    await expect(page.getByLabel('Namespace', { exact: true })).toBeFocused()
    await look(page, 'sign-in-namespace')
    await page.keyboard.type('branch')
    await page.keyboard.press('Enter') // still at the mount head-office
    await expect(page.getByLabel('Method', { exact: true })).toHaveValue('userpass')
    await click(page, 'button', 'Sign in')
    await page.getByRole('navigation', { name: 'Main' }).waitFor()
  } finally {
    await api('DELETE', 'sys/auth/head-office')
  }
})

export const invitation = () => withUser('invited', async () => {
  const page = await enter(keys.root, '/identity/user/userpass/nora?namespace=invited')
  const status = await api('GET', 'sys/seal-status')
  await page.route('**/v1/sys/seal-status', (route) => route.fulfill({ json: { ...status, public_address: 'https://vault.example.com' } }))
  await page.reload()

  await click(page, 'button', 'Show invitation')
  const message = page.getByRole('group', { name: 'Message to send' })
  await expect(message).toContainText('Sign in to Strongroom as nora.')
  await expect(message).toContainText('https://vault.example.com/ui/?with=userpass%40userpass&namespace=invited')
  await lacksSecret(page, password, 'the invitation has the password')
  await look(page, 'invitation')
})

export const shortPassword = () => withUser('short', async () => {
  const page = await enter((await logIn('short', password)).auth.client_token, '/account?namespace=short')
  await fill(page, { 'Current password': password, 'New password': 'a', 'Repeat the new password': 'a' })
  await click(page, 'button', 'Change password')
  await page.locator('[data-field="password"]').getByRole('alert').filter({ hasText: '12 characters' }).waitFor()
  await look(page, 'short-password')
  await logIn('short', password)
})

export const moveEngine = () => withNamespace('moving', async () => {
  for (const [path, type] of [['kv', 'kv-v2'], ['ssh', 'ssh']]) await api('POST', `moving/sys/mounts/${path}`, { type })
  await api('POST', 'moving/kv/data/db', { data: { a: 'b' } })
  await api('POST', 'moving/ssh/roles/otp', { key_type: 'otp', default_user: 'deploy', cidr_list: '192.0.2.0/24' })
  const { lease_id } = await api('POST', 'moving/ssh/creds/otp', { ip: '192.0.2.1' })
  const page = await enter(keys.root, '/secrets?namespace=moving')

  await button(await openMove(page, 'kv/', 'ssh'), 'Move').click()
  await page.getByRole('alert').filter({ hasText: 'already in use' }).waitFor()
  await fill(page, { 'New path': 'apps/kv/' })
  await look(page, 'move-engine')
  await click(page, 'button', 'Move…')
  await page.getByText('No Kubernetes operator reports a use').or(page.getByText('Use in Kubernetes is unknown')).waitFor()
  await absent(page.getByText('The check failed'), 'a failed check')
  await look(page, 'move-engine-question')
  await click(page, 'button', 'Move')
  await page.getByText('kv/ is now at apps/kv/. The move is complete.').waitFor()
  await look(page, 'move-engine-done')
  await click(page, 'button', 'Done')
  await page.getByRole('link', { name: 'apps/kv/' }).waitFor()
  equal((await api('GET', 'moving/apps/kv/data/db')).data.data, { a: 'b' }, 'the moved secret')

  await page.route('**/sys/remount/status/*', async (route) => {
    const json = await (await route.fetch()).json()
    json.data.migration_info.status = 'in-progress'
    await route.fulfill({ json })
  })
  const question = await openMove(page, 'ssh/', 'hosts')
  await expect(question).toContainText('Its leases are revoked')
  await fill(page, { 'Type ssh to confirm': 'ssh' })
  await click(page, 'button', 'Move')
  await page.getByText('still being revoked').waitFor()
  await page.unrouteAll({ behavior: 'wait' })
  await page.getByText('The move is complete.').waitFor()
  await eventually(() => api('POST', 'moving/sys/leases/lookup', { lease_id }).then(() => 'valid', () => 'revoked'), 'revoked', 'the lease')
})

export const moveAuthMethod = () => withUser('moving-auth', async () => {
  const mover = await tokenWith({ 'moving-auth/sys/remount': ['update', 'sudo'], 'moving-auth/auth/*': ['read', 'list'] }, 'mover')
  const page = await enter(mover, '/auth?namespace=moving-auth')
  await expect(await openMove(page, 'userpass', 'staff')).toContainText('Its service tokens are revoked')
  await fill(page, { 'Type userpass to confirm': 'userpass' })
  await click(page, 'button', 'Move')
  await page.getByText('auth/userpass/ is now at auth/staff/. The status of the move could not be read').waitFor()
  await api('POST', 'moving-auth/auth/staff/login/nora', { password }, '')
})

export async function runSchedule() {
  const config = 'sys/storage/raft/snapshot-auto/config/manual'
  const directory = join(process.env.HOME, 'manual-snapshots')
  mkdirSync(directory)
  await api('POST', config, { storage_type: 'local', path_prefix: directory, interval: '24h', retain: 5 })
  try {
    const page = await enter(keys.root, '/cluster?tab=snapshots')
    const schedule = page.getByRole('region', { name: 'Schedule manual' })
    await click(page, 'button', 'Run now: manual')
    const stored = schedule.getByText('Stored and verified')
    await stored.waitFor()
    const url = await stored.locator('code').innerText()
    equal(readdirSync(directory).includes(url.split('/').at(-1)), true, `${url} exists`)
    await look(page, 'schedule-run')

    rmSync(directory, { recursive: true })
    writeFileSync(directory, 'not a directory')
    await click(page, 'button', 'Run now: manual')
    await schedule.getByRole('alert').filter({ hasText: 'the snapshot failed' }).waitFor()
    await absent(stored, 'the earlier result')
    await look(page, 'schedule-run-failed')
    equal(takeComplaints().filter((text) => !text.includes('status of 502')), [], 'other complaints')
  } finally {
    await api('DELETE', config)
  }
}

export const restoreTwice = () => withMount('restored', 'kv', async () => {
  const response = await fetch(`${nodes[0]}/v1/sys/storage/raft/snapshot`, { headers: { 'X-Vault-Token': keys.root } })
  const file = join(process.env.HOME, 'twice.snap')
  writeFileSync(file, Buffer.from(await response.arrayBuffer()))
  const page = await enter(keys.root, '/cluster?tab=snapshots')

  for (let i = 0; i < 2; i++) {
    await api('POST', 'restored/later', { a: 'b' })
    await page.getByLabel('Snapshot file').setInputFiles(file)
    await click(page, 'button', 'Restore…')
    await fill(page, { 'Type restore to confirm': 'restore' })
    await click(page, 'button', 'Restore')
    await page.getByRole('alertdialog').waitFor({ state: 'detached' })
    await expect(page.getByLabel('Snapshot file')).toHaveValue('')
    await eventually(() => api('GET', 'restored/later').then(() => 'kept', (e) => e.message.includes('404') && 'gone'), 'gone', 'a later secret')
  }
  await page.getByLabel('Snapshot file').scrollIntoViewIfNeeded()
  await look(page, 'restored')
})
