// The UI asks before it loses a secret that is shown once, until the user has copied or downloaded it.
import { confirm } from './confirmations.mjs'
import { field, openForm } from './form-fixtures.mjs'
import { click, fill, look, withMount } from './form-lib.mjs'
import { absent, api, concealed, enter, eventually, expect, keys, signIn, tokenWith } from './lib.mjs'
import { withCa } from './pki-lib.mjs'

const leave = (page) => page.getByRole('navigation', { name: 'Main' }).getByRole('link', { name: 'Policies' }).click()
const blocksReload = (page) => page.evaluate(() => !dispatchEvent(new Event('beforeunload', { cancelable: true })))

async function cancelQuestion(page, about) {
  await page.getByRole('alertdialog').getByText(about).waitFor()
  await confirm(page, 'Cancel')
  await eventually(() => blocksReload(page), true, `a reload asks about ${about}`)
}

export const onPages = () => withCa('once', () => withMount('once-ssh', 'ssh', () => withMount('once-transit', 'transit', async () => {
  await api('POST', 'once-ssh/config/ca', { key_type: 'ed25519' })
  await api('POST', 'once-ssh/roles/web', { key_type: 'ca', allow_user_certificates: true, allowed_users: '*', default_user: 'ada' })
  await api('POST', 'once-ssh/roles/otp', { key_type: 'otp', cidr_list: '127.0.0.0/8', default_user: 'ada' })
  await api('POST', 'once-transit/keys/app', {})
  const page = await enter(keys.root)
  for (const { path, values = {}, what, other, save } of [
    { path: 'once%2F/show/roles/web', values: { 'Common name': 'app.example.com' }, what: 'private key', other: 'Copy certificate', save: 'Copy private key' },
    { path: 'once-ssh%2F/show/roles/web?tab=issue', what: 'private key', other: 'Download certificate', save: 'Download private key' },
    { path: 'once-ssh%2F/show/roles/otp', values: { 'IP address': '127.0.0.1' }, what: 'password', save: 'Copy password' },
    { path: 'once-transit%2F/show/app?action=datakey', what: 'data key', save: 'Copy ciphertext' },
  ]) {
    const submit = () => page.locator('main button[type=submit]:visible').first().click()
    await openForm(page, [`/secrets/${path}`])
    await fill(page, values)
    await submit()
    await page.getByRole('button', { name: save }).waitFor()
    if (other) await click(page, 'button', other)
    const tab = await page.getByRole('tab', { selected: true }).first().innerText()
    await page.getByRole('tab', { selected: false }).first().click()
    await page.getByRole('button', { name: save }).waitFor({ state: 'hidden' })
    await leave(page)
    await cancelQuestion(page, what)
    await click(page, 'tab', tab)
    await page.getByRole('button', { name: save }).waitFor()
    await submit()
    await cancelQuestion(page, what)
    await click(page, 'button', save)
    if (save.startsWith('Copy')) await page.getByText(`${save.slice(5)} copied`).waitFor()
    await leave(page)
    await page.waitForURL(/policies/)
  }
})))

export async function inDialogs() {
  await api('POST', 'sys/auth/once', { type: 'approle' })
  await api('POST', 'auth/once/role/ci', {})
  const page = await enter(keys.root)
  for (const [what, ...form] of [['secret ID', '/auth/once/role/edit/ci', 'button New secret ID'], ['token', '/tokens', 'tab Create a token', 'button Create token']]) {
    await openForm(page, form)
    await click(page, 'button', 'Done')
    await cancelQuestion(page, what)
    if (what === 'token') await look(page, 'shown-once')
    await click(page, 'button', 'Copy')
    await page.getByText(`${what} copied`).waitFor()
    await eventually(() => blocksReload(page), false, 'a reload asks after a copy')
    await click(page, 'button', 'Done')
    await page.getByRole('dialog').waitFor({ state: 'detached' })
  }
  await api('DELETE', 'sys/auth/once')
}

/** Input survives a rename, whether the URL has the issuer's name or its ID. */
export const renamedIssuer = () => withCa('renamed', async ({ issuer_id }) => {
  for (const [reference, name] of [['root', 'second'], [issuer_id, 'third']]) {
    const page = await enter(keys.root, `/secrets/renamed%2F/show/issuers/${reference}?tab=sign`)
    await fill(page, { CSR: 'typed' })
    await click(page, 'tab', 'Settings')
    await page.getByLabel('Signs CRLs').uncheck()
    await click(page, 'button', 'Rename…')
    await fill(page, { 'Issuer name': name })
    await click(page, 'button', 'Rename')
    await page.getByRole('heading', { name, level: 1 }).waitFor()
    await expect(page.getByLabel('Signs CRLs'), 'the unsaved setting').not.toBeChecked()
    await click(page, 'tab', 'Sign an intermediate')
    await expect(field(page, 'CSR'), 'the CSR').toHaveValue('typed')
    await click(page, 'tab', 'Details')
    await leave(page)
    await confirm(page, 'Leave') // one question for both hidden forms
    await page.waitForURL(/policies/)
  }
})

/** A private key survives its role and its session, but no other user sees it. */
export const nextUser = () => withCa('next', async () => {
  const other = await tokenWith({ 'next/*': ['read', 'update'] })
  const page = await enter(keys.root, '/secrets/next%2F/show/roles/web', { ahead: 0 })
  const key = page.getByRole('button', { name: 'Copy private key' })
  const returnAsOther = async () => {
    await page.clock.fastForward(16 * 60_000)
    await signIn(page, other)
    await page.getByText('This page belongs to another user').waitFor()
    await concealed(key, 'keys that the other user sees')
  }
  await fill(page, { 'Common name': 'app.example.com' })
  await click(page, 'button', 'Issue')
  await key.waitFor()
  await api('DELETE', 'next/roles/web')
  await returnAsOther()
  await look(page, 'next-user')
  await click(page, 'button', 'Sign in again')
  await signIn(page, keys.root)
  await page.getByText('This role has been deleted').waitFor()
  await key.click()
  await returnAsOther()
  await click(page, 'button', 'Discard the secret')
  await page.getByRole('navigation', { name: 'Main' }).waitFor()
  await absent(key, 'discarded keys')
})
