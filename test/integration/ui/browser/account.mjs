// A user with few rights manages her own password and second factor.
import { code } from './authenticator.mjs'
import { api, both, check, equal } from './lib.mjs'
import { openAsAda, password as first, withSampleData } from './sample-data.mjs'

async function openAccount(page) {
  await page.locator('.account-name').last().click()
  await page.getByRole('menuitem', { name: 'Password and second factors' }).click()
}

const logsIn = (prefix, password) => api('POST', `${prefix}auth/userpass/login/ada`, { password }, '').then(() => true, () => false)

async function changePassword(page, current, next, repeated = next) {
  await page.getByLabel('Current password', { exact: true }).fill(current)
  await page.getByLabel('New password', { exact: true }).fill(next)
  await page.getByLabel('Repeat the new password', { exact: true }).fill(repeated)
  await page.getByRole('button', { name: 'Change password' }).click()
}

/** The user of a namespace changes her password, and not that of her namesake in the root. */
export const password = withSampleData(async () => {
  const page = await openAsAda('?namespace=staff')
  await openAccount(page)
  await changePassword(page, first, 'a new password', 'a new passwor')
  await page.getByRole('alert').filter({ hasText: 'do not match' }).waitFor()
  await changePassword(page, 'wrong', 'a new password')
  await page.getByRole('alert').filter({ hasText: 'Current password is wrong' }).waitFor()
  await both(page, 'account')
  const other = (await api('POST', 'staff/auth/userpass/login/ada', { password: first }, '')).auth.client_token
  await changePassword(page, first, ' new “password” ')
  await page.getByRole('button', { name: 'Keep them' }).click()
  await page.getByText('Password changed.').waitFor()
  equal([await logsIn('staff/', first), await logsIn('staff/', ' new “password” '), await logsIn('', first)], [false, true, true], 'logins')

  equal(await api('GET', 'staff/auth/token/lookup-self', undefined, other).then(() => true, () => false), false, 'her other session')
  await page.reload()
  await page.getByText('You stay signed in here.').waitFor()
}, ['', 'staff'])

async function scan(page, button) {
  await page.getByRole('button', { name: button }).click()
  await page.getByRole('img', { name: 'QR code' }).waitFor()
  await page.getByRole('button', { name: 'Copy the secret instead' }).click()
  return `otpauth://totp/a?secret=${await page.evaluate(() => navigator.clipboard.readText())}`
}

/** She sets up an app, and replaces it. Each code works once, so a second one comes from the next period. */
export const authenticator = withSampleData(async () => {
  const { method_id } = (await api('POST', 'identity/mfa/method/totp', { issuer: 'Example', enable_self_enrollment: true })).data
  const page = await openAsAda()
  await openAccount(page)
  const old = await scan(page, 'Set up…')
  await page.getByLabel('Code from the new app').fill(code(old))
  await page.getByRole('button', { name: 'Set up', exact: true }).click()

  const app = await scan(page, 'Replace…')
  await page.getByLabel('Code from your current app').fill('1')
  await page.getByLabel('Code from the new app').fill(code(app))
  await page.getByRole('button', { name: 'Replace', exact: true }).click()
  await page.getByRole('alert').filter({ hasText: 'invalid or has expired' }).waitFor()
  await both(page, 'account-authenticator')
  await page.getByLabel('Code from your current app').fill(code(old, Date.now() + 30_000))
  await page.getByLabel('Code from the new app').fill(code(app))
  await page.getByRole('button', { name: 'Replace', exact: true }).click()
  await page.getByText('The old codes no longer work.').waitFor()

  await api('POST', 'identity/mfa/login-enforcement/own', { mfa_method_ids: [method_id], auth_method_types: ['userpass'] })
  try {
    const { mfa_request_id } = (await api('POST', 'auth/userpass/login/ada', { password: first }, '')).auth.mfa_requirement
    const login = await api('POST', 'sys/mfa/validate', { mfa_request_id, mfa_payload: { [method_id]: [code(app, Date.now() + 30_000)] } }, '')
    check(login.auth.client_token, 'the new app does not sign in')
  } finally {
    await api('DELETE', 'identity/mfa/login-enforcement/own')
    await api('DELETE', `identity/mfa/method/totp/${method_id}`)
  }
})
