// The pages of the TOTP engine. The steps compute every code themselves.
import { code } from './authenticator.mjs'
import { confirm } from './confirmations.mjs'
import { checkNoComplaint, click, fact, fill, isGone, look, openFromStart, withMount } from './form-lib.mjs'
import { absent, api, check, enter, equal, eventually, expect, keys, settled, until } from './lib.mjs'

const secret = 'GEZDGNBVGY3TQOJQ'

/** Waits until the page shows the current code of `url`, and returns it. */
export async function currentCode(page, url) {
  let shown
  await until(`the page shows the code of ${url}`, async () => {
    shown = await page.locator('.totp code').textContent()
    return shown === code(url)
  })
  return shown
}

async function checkCode(page, text, result) {
  await fill(page, { Code: text })
  await click(page, 'button', 'Check')
  await page.getByText(result).waitFor()
}

/** A generated key is shown once. Its codes are those of its secret. */
export const generated = () => withMount('totp-day', 'totp', async () => {
  const page = await enter(keys.root, '/secrets/totp-day%2F/list/')
  await click(page, 'link', 'Create key')
  await fill(page, { Name: 'ada-at-example', Issuer: 'Example', 'Account name': 'ada@example.com' })
  await page.getByText('more settings').click()
  await page.getByText('How often the code changes. Such as 30s.').waitFor()
  await look(page, 'totp-create')
  await click(page, 'button', 'Create')
  await until('the QR code is drawn', () => page.getByRole('img', { name: 'QR code' }).evaluate((img) => img.naturalWidth === 200))
  await look(page, 'totp-qr-code')
  await click(page, 'link', 'totp-day/')
  await page.getByRole('alertdialog').getByText('cannot be shown again').waitFor()
  await confirm(page, 'Cancel')
  await click(page, 'button', 'Show the secret')
  const url = `otpauth://totp/a?secret=${await fact(page, 'Secret').innerText()}`
  await click(page, 'button', 'Done')

  await currentCode(page, url)
  await expect(fact(page, 'Account name')).toHaveText('ada@example.com', { useInnerText: true })
  await absent(page.getByRole('img', { name: 'QR code' }), 'QR codes after Done')
  await checkCode(page, code(url, 0), 'The code is invalid or has expired.')
  const used = code(url)
  await checkCode(page, used, 'The code is valid.')
  await look(page, 'totp-key')
  await checkCode(page, used, 'code already used')

  await click(page, 'link', 'totp-day/')
  await click(page, 'button', 'Show code of ada-at-example')
  await currentCode(page, url)
  await look(page, 'totp-keys')
  await click(page, 'link', 'ada-at-example')
  await click(page, 'button', 'Delete')
  await confirm(page, 'Delete', 'ada-at-example')
  await page.getByText('No keys yet').waitFor()
  check(await isGone('totp-day/keys/ada-at-example'), 'the key is still there')
})

async function importKey(page, name, text) {
  await click(page, 'link', 'Create key')
  await click(page, 'button', 'Import')
  await fill(page, { Name: name, 'URL or secret': text })
  await click(page, 'button', 'Create')
  await page.getByRole('heading', { name, level: 1 }).waitFor()
}

const setVisibility = (page, value) => page.evaluate((value) => {
  Object.defineProperty(document, 'visibilityState', { value, configurable: true })
  document.dispatchEvent(new Event('visibilitychange', { bubbles: true }))
}, value)

/** The code of an imported key follows the server's clock, although the browser's is wrong. A hidden tab sends no requests. */
export const running = () => withMount('totp-run', 'totp', async () => {
  const page = await enter(keys.root, '/secrets/totp-run%2F/list/', { ahead: 613_000 })
  await importKey(page, 'mail', 'gezd gnbv gy3t qojq')
  await currentCode(page, `otpauth://totp/a?secret=${secret}`)
  await until('the countdown is that of the server', async () => Math.abs(Number.parseInt(await page.getByRole('timer').innerText(), 10) - (30 - (Date.now() / 1000) % 30)) < 3)

  await click(page, 'link', 'totp-run/')
  const url = `otpauth://totp/Registrar:ops?secret=${secret}&period=2&digits=8&algorithm=SHA256`
  await importKey(page, 'fast', url)
  const first = await currentCode(page, url)
  await until('the next code', async () => (await currentCode(page, url)) !== first)

  await setVisibility(page, 'hidden')
  await page.locator('.totp code').getByText('••••').first().waitFor()
  let reads = 0
  page.on('request', (r) => { if (r.url().endsWith('/code/fast')) reads++ })
  await page.clock.runFor(10_000)
  equal(reads, 0, 'requests of a hidden tab')
  await setVisibility(page, 'visible')
  await currentCode(page, url)
})

/** A token that may only read a code sees it, with the key's period. One that may only check codes gets that form. */
export const fewRights = () => withMount('totp-few', 'totp', async () => {
  const url = `otpauth://totp/a?secret=${secret}&period=3600`
  await api('POST', 'totp-few/keys/ada', { url })
  const page = await openFromStart({ 'totp-few/code/ada': ['read'] }, 'totp-few/', 'ada')
  await currentCode(page, url)
  await until('the countdown has the period of the key', async () => Math.abs(Number.parseInt(await page.getByRole('timer').innerText(), 10) - (3600 - (Date.now() / 1000) % 3600)) < 3)
  await settled(page)
  await eventually(() => page.locator('main h2').allInnerTexts(), ['Current code'], 'cards')
  await checkNoComplaint(page)
  await click(page, 'link', 'totp-few/')
  await page.getByRole('link', { name: /^ada Show the code/ }).waitFor()
  await page.close()

  const checker = await openFromStart({ 'totp-few/code/ada': ['update'] }, 'totp-few/', 'ada')
  await checkCode(checker, code(url), 'The code is valid.')
  await settled(checker)
  await eventually(() => checker.locator('main h2').allInnerTexts(), ['Check a code'], 'cards')
  await checkNoComplaint(checker)
})
