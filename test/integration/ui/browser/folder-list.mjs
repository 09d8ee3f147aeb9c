// A folder shows each secret's version, date and author, and acts on several at once.
import { confirm } from './confirmations.mjs'
import { absent, api, both, enter, equal, expect, keys } from './lib.mjs'
import { adaToken, withSampleData } from './sample-data.mjs'

const folder = '/secrets/secret%2F/list/teams/payments/'
const data = 'secret/data/teams/payments/'
const names = async (path) => (await api('GET', `secret/metadata/${path}?list=true`)).data.keys
const row = (page, name) => page.locator('.keys li').filter({ has: page.getByRole('link', { name, exact: true }) })
const click = (page, name) => page.getByRole('button', { name, exact: true }).click()

async function select(page, ...all) {
  for (const name of all) await page.getByRole('checkbox', { name: `Select ${name}`, exact: true }).check()
}

export const selection = withSampleData(async () => {
  const ada = await adaToken()
  for (const name of ['adyen', 'old-1', 'old-2', 'old-3', 'paypal', 'eu/iban']) await api('POST', data + name, { data: { key: name } })
  await api('POST', data + 'stripe', { data: { key: 'second' } }, ada)
  const page = await enter(keys.root, folder)
  await row(page, 'stripe').filter({ hasText: /v2.*\d{4}, \d\d:\d\d:\d\d.*ada \(userpass\)/s }).waitFor()
  equal((await api('GET', 'secret/metadata/teams/payments/adyen')).data.last_read, undefined, 'the last read of a listed secret')

  await select(page, 'adyen', 'paypal')
  await page.getByRole('button', { name: 'Delete…', exact: true }).waitFor()
  await both(page, 'folder-selection')
  await page.setViewportSize({ width: 360, height: 720 })
  await both(page, 'small-folder-selection')
  await click(page, 'Delete…')
  await confirm(page, 'Delete')
  for (const name of ['adyen', 'paypal']) await row(page, name).getByText('deleted').waitFor()
  equal((await api('GET', data + 'stripe')).data.data, { key: 'second' }, 'a secret that was not selected')

  // "Select all" takes only what the filter shows.
  await page.getByRole('searchbox').fill('old')
  await page.getByRole('checkbox', { name: 'Select all 3 secrets' }).check()
  await page.getByRole('checkbox', { name: 'Select old-3' }).uncheck()
  await click(page, 'Copy or move…')
  await click(page, 'Move or rename')
  for (const itself of ['./teams/payments', 'teams/x/../payments', '.']) { // each secret would count as its own copy, and be deleted
    await page.getByLabel('New folder').fill(itself)
    await expect(page.getByRole('button', { name: 'Move', exact: true }), `the move to ${itself} is refused`).toBeDisabled()
  }
  await page.getByLabel('New folder').fill('archive')
  await click(page, 'Move')
  await confirm(page, 'Move')
  await page.getByRole('heading', { name: 'archive/', level: 1 }).waitFor()
  equal([await names('archive'), await names('teams/payments')], [['old-1', 'old-2'], ['adyen', 'eu/', 'old-3', 'paypal', 'stripe']], 'after the move')

  // An error stops the deletion. What remains stays selected.
  await api('POST', 'secret/data/archive/old-4', { data: { key: 'v' } })
  await click(page, 'Reload')
  await page.getByRole('checkbox', { name: 'Select all 3 secrets' }).check()
  await page.route('**/v1/secret/metadata/archive/old-2', (route) => route.request().method() === 'DELETE' ? route.fulfill({ status: 503, json: { errors: ['no leader'] } }) : route.continue())
  await click(page, 'Delete all versions…')
  await both(page, 'bulk-delete')
  await confirm(page, 'Delete', 'delete')
  await page.getByRole('alert').filter({ hasText: 'no leader' }).waitFor()
  await click(page, 'Cancel')
  await page.getByText('2 selected').waitFor()
  equal(await names('archive'), ['old-2', 'old-4'], 'after the failed deletion')

  const hers = await enter(ada, folder)
  await select(hers, 'stripe')
  await hers.getByRole('button', { name: 'Copy or move…' }).waitFor()
  await absent(hers.getByRole('button', { name: /^Delete/ }), 'buttons that her policy does not allow')
})
