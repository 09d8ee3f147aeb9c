// The start page's checklist and its recent secrets.
import { api, both, enter, keys } from './lib.mjs'

/** The start page says what is left to do, and who has read a secret is one click away. */
export async function checklistAndRecentSecrets() {
  await api('POST', 'secret/data/seen', { data: { a: 'b' } })
  const page = await enter(keys.root, '/secrets/secret%2F/show/seen')
  await page.getByRole('heading', { name: 'seen', level: 1 }).waitFor()
  await page.getByRole('button', { name: 'Show a', exact: true }).waitFor()
  await page.getByRole('link', { name: 'Strongroom' }).click()
  await page.getByRole('heading', { name: 'Start', level: 1 }).waitFor()
  await page.getByText(/Create an administrator/i).waitFor()
  await both(page, 'start')
  await page.reload()
  await page.getByRole('link', { name: 'secret/seen' }).click()
  await page.getByRole('button', { name: 'More about this secret' }).click()
  await page.getByRole('menuitem', { name: 'Who read this?' }).click()
  await page.getByRole('region', { name: 'Readers' }).waitFor()
  await page.getByRole('link', { name: 'Raw records' }).click()
  await page.getByRole('table').getByText('secret/data/seen').first().waitFor()
}
