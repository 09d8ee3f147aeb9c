// The forms that are generated from the OpenAPI document, for routes without a page of their own.
import { absent, api, both, check, enter, expect, keys } from './lib.mjs'

/** A TOTP engine is enabled, a key is made and shown as a barcode, and a code is read. */
export async function totpEngine() {
  const page = await enter(keys.root, '/secrets/enable')
  await page.getByLabel('Type', { exact: true }).selectOption('totp')
  await page.getByLabel('Path', { exact: true }).fill('codes')
  await page.getByRole('button', { name: 'Enable' }).click()
  await page.getByRole('link', { name: 'All requests' }).click()
  const request = (name) => page.getByLabel('Request', { exact: true }).selectOption(name)
  const answer = page.locator('main [role=status] dl')
  await request('Write keys/{name}')
  for (const [label, text] of Object.entries({ Name: 'ada', Issuer: 'Example', 'Account name': 'ada@example.com' })) await page.getByLabel(label, { exact: true }).fill(text)
  await page.getByRole('checkbox', { name: /^Generate/ }).check({ force: true }) // its box is drawn over it
  await page.getByRole('button', { name: 'Write', exact: true }).click()
  await page.getByRole('img', { name: 'Barcode' }).waitFor()
  await both(page, 'described-engine')
  await page.getByLabel('Name', { exact: true }).fill('bob')
  await expect(page.getByRole('img', { name: 'Barcode' }), 'a secret that is shown once, after an edit').toBeVisible()

  await request('Read code/{name}')
  await page.getByRole('alertdialog').getByRole('button', { name: 'Continue' }).click()
  await page.getByLabel('Name', { exact: true }).fill('ada')
  await page.getByRole('button', { name: 'Read', exact: true }).click()
  const shown = answer.locator('dt:text-is("Code") + dd code')
  await expect(shown, 'a code of six digits').toHaveText(/^\d{6}$/)
  const code = await shown.innerText()
  check((await api('POST', 'codes/code/ada', { code })).data.valid, 'a code that counts')
  await page.getByLabel('Name', { exact: true }).fill('bob')
  await absent(answer, 'the code of the previous name')
  await api('DELETE', 'sys/mounts/codes')
}
