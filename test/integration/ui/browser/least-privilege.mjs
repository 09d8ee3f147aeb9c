// Users with narrow policies can use each of their rights by clicking, and are offered nothing else.
import { join } from 'node:path'
import { confirm } from './confirmations.mjs'
import { checkNoComplaint, click, fact, fill } from './form-lib.mjs'
import { absent, api, both, enter, equal, eventually, expect, settled, tokenWith, vault } from './lib.mjs'
import { block, openssl, read } from './pki-lib.mjs'
import { openAsAda, totpUrl, withSampleData } from './sample-data.mjs'
import { save } from './secrets.mjs'
import { download, principals } from './ssh.mjs'
import { newKey, newMachines } from './sshd.mjs'
import { currentCode } from './totp.mjs'

async function signKey(page) {
  const { dotSsh } = newMachines()
  await fill(page, { 'Public key': (await newKey(join(dotSsh, 'id_ed25519'), 'ed25519')).public })
  await click(page, 'button', 'Sign')
  equal(await principals(await download(page, 'Download certificate', dotSsh)), ['deploy'], 'the principals')
}

async function getCredentials(page) {
  await click(page, 'button', 'Get credentials')
  const lease = await fact(page, 'Lease').innerText()
  equal((await api('POST', 'sys/leases/lookup', { lease_id: lease })).data.id, lease, 'the lease')
  await click(page, 'button', 'Copy password')
  await page.getByText('Password copied').waitFor()
}

async function issueCertificate(page) {
  await fill(page, { 'Common name': 'shop.example.com' })
  await click(page, 'button', 'Issue')
  const files = { 'root.pem': (await read('pki/cert/ca')).certificate, 'shop.pem': await block(page, 'Certificate') }
  openssl('verify -CAfile root.pem -verify_hostname shop.example.com shop.pem', files)
  await click(page, 'button', 'Download private key')
}

async function encrypt(page) {
  await fill(page, { Text: '4111 1111' })
  await click(page, 'button', 'Encrypt')
  const ciphertext = await page.getByRole('status').locator('code').filter({ hasText: /^vault:/ }).innerText()
  equal(atob((await api('POST', 'transit/decrypt/k1', { ciphertext })).data.plaintext), '4111 1111', 'the plaintext')
}

/** Lists, reads, updates and creates secrets, and reads their metadata. */
async function useFolder(page) {
  await click(page, 'link', 'stripe')
  await click(page, 'button', 'Show key')
  await page.getByText('sk_first').waitFor()
  await click(page, 'link', 'New version')
  await fill(page, { 'Value 1': 'sk_second' })
  await save(page)
  await click(page, 'tab', 'Versions')
  await page.getByRole('tabpanel', { name: 'Versions' }).getByRole('row').nth(2).waitFor()
  await click(page, 'link', 'payments')
  await click(page, 'link', 'Create secret')
  await page.getByLabel('Path', { exact: true }).press('End')
  await page.keyboard.type('adyen')
  await fill(page, { 'Key 1': 'key', 'Value 1': 'new' })
  await save(page)
  await page.getByRole('heading', { name: 'adyen', level: 1 }).waitFor()
  const values = await Promise.all(['stripe', 'adyen'].map(async (name) => (await read(`secret/data/teams/payments/${name}`)).data.key))
  equal(values, ['sk_second', 'new'], 'her secrets')
}

const rights = [
  ['ssh/', 'web Sign a key', signKey],
  ['totp/', 'ada Show the code', (page) => currentCode(page, totpUrl)],
  ['database/', 'reader Get credentials', getCredentials],
  ['pki/', 'web Issue a certificate', issueCertificate],
  ['transit/', 'k1 Encrypt', encrypt],
  ['secret/', 'teams/payments/ Read, create, update, list', useFolder],
]

/** A user with seven narrow rules signs in, and uses each right by clicking. She never types a path or a URL. */
export const everyRight = withSampleData(async () => {
  const page = await openAsAda()
  for (const [mount, entry, use] of rights) {
    await click(page.getByRole('group', { name: mount }), 'link', entry)
    await use(page)
    await checkNoComplaint(page)
    // The engine's own page offers the same entry.
    await click(page.getByRole('navigation', { name: 'Main' }), 'link', 'Secrets')
    await click(page, 'link', mount)
    await page.getByRole('link', { name: entry, exact: true }).waitFor()
    await click(page, 'link', 'Start')
  }
  await settled(page)
  await expect(page.locator('.usable a'), 'entries on her start page').toHaveCount(rights.length)
})

/** Rights that only write lead to their forms too. */
export const writeOnly = withSampleData(async () => {
  const page = await enter(await tokenWith({ 'secret/data/teams/payments/stripe': ['update'], 'secret/data/app-*': ['create'], 'pki/roles/app-*': ['create'] }), '/')
  await click(page, 'link', 'teams/payments/stripe Update')
  await fill(page, { 'Key 1': 'key', 'Value 1': 'unseen' })
  await save(page)
  await confirm(page, 'Replace', 'stripe')
  await page.getByText('teams/payments/stripe saved.').waitFor()
  await page.waitForURL('**/show/teams/payments/stripe')
  equal((await read('secret/data/teams/payments/stripe')).data, { key: 'unseen' }, 'the replaced secret')

  await click(page, 'link', 'Start')
  await click(page.getByRole('group', { name: 'secret/' }), 'link', 'app-* Create')
  await page.getByText('Your policies allow app-*.').waitFor()
  await click(page, 'link', 'Create secret')
  await fill(page, { Path: 'app-1', 'Key 1': 'key', 'Value 1': 'new' })
  await save(page)
  await page.getByText('app-1 saved.').waitFor()

  await click(page, 'link', 'Start')
  await click(page.getByRole('group', { name: 'pki/' }), 'link', 'app-* Create')
  await click(page, 'link', 'Create role')
  await fill(page, { Name: 'app-1', 'Allowed domains': 'app.example.com' })
  await click(page, 'button', 'Create')
  await page.getByText('app-1 created.').waitFor()
  equal((await read('pki/roles/app-1')).allowed_domains, ['app.example.com'], 'the role')
})

/** Only what the token may do is offered. */
export async function readOnly() {
  await vault('kv', 'put', 'secret/app/db', 'password=x')
  await api('POST', 'sys/policies/acl/reader', { policy: 'path "secret/data/app/*" { capabilities = ["read"] }\npath "secret/metadata/app/*" { capabilities = ["list", "read"] }' })
  const { auth } = await api('POST', 'auth/token/create', { policies: ['reader'], ttl: '1h' })
  const page = await enter(auth.client_token)
  await page.getByRole('link', { name: 'secret/' }).waitFor()
  await absent(page.getByRole('link', { name: 'Enable engine' }), 'offers to enable')
  await page.getByRole('link', { name: 'secret/' }).click()
  await page.getByRole('link', { name: 'app/ Read, list' }).waitFor()
  await both(page, 'no-list')
  await page.getByLabel('Path of the secret').fill('app/')
  await page.getByRole('button', { name: 'Open' }).click()
  await page.getByRole('link', { name: 'db' }).waitFor()
  await absent(page.getByRole('link', { name: 'Create secret' }), 'offers to create')
  await page.getByRole('link', { name: 'db' }).click()
  await page.getByRole('button', { name: 'Show password' }).click()
  await absent(page.getByRole('link', { name: 'New version' }), 'offers to write')
  await page.getByRole('button', { name: 'More about this secret' }).click()
  await settled(page)
  await eventually(() => page.getByRole('menuitem').allInnerTexts(), ['Share once…'], 'the menu')
  await page.keyboard.press('Escape')
  await page.getByRole('tab', { name: 'Versions' }).click()
  await page.getByRole('button', { name: 'Version 1', exact: true }).click()
  await settled(page)
  await eventually(() => page.getByRole('menuitem').allInnerTexts(), ['Show'], 'the menu of a version')
}
