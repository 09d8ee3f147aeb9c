// The search in the header and in a folder.
import { absent, api, both, enter, equal, eventually, expect, keys, settled, tokenWith } from './lib.mjs'
import { openAsAda, withSampleData } from './sample-data.mjs'

export async function below(note) {
  await api('POST', 'sys/mounts/deep', { type: 'kv', options: { version: '1' } })
  let next = 0
  await Promise.all(Array.from({ length: 16 }, async () => { // more than one page of paths
    for (let i = next++; i < 2_500; i = next++) await api('POST', `deep/${i % 10}/team-${i % 50}/app-${String(i).padStart(4, '0')}`, { k: 'v' })
  }))
  const page = await enter(keys.root, '/secrets/deep%2F/list/')
  const asked = []
  page.on('request', (r) => { if (r.url().includes('scan=true')) asked.push(r.url()) })
  const began = Date.now()
  await page.getByRole('searchbox').fill('2499 team') // nothing here has that name, so it looks below
  await page.getByRole('link', { name: '9/team-49/app-2499' }).waitFor()
  note(`found among 2,500 paths in ${Date.now() - began} ms, ${asked.length} requests`)
  equal(asked.length, 2, 'pages asked for')
  await page.getByText('1 of 2,500', { exact: true }).waitFor()
  await both(page, 'search-below')
  await page.getByRole('searchbox').fill('TEAM-7/')
  await page.getByText('50 of 2,500', { exact: true }).waitFor()
  equal(asked.length, 2, 'it asks again for each letter')
  await page.getByRole('searchbox').fill('app-')
  await page.getByText('500+ of', { exact: false }).waitFor()
  await page.getByRole('searchbox').fill('app-2499')
  await page.getByText('1 of 2,500', { exact: true }).waitFor()
  await page.keyboard.press('Enter')
  await page.getByRole('heading', { name: 'app-2499', level: 1 }).waitFor()

  // Who may list but not scan is not offered it.
  await api('POST', 'sys/policies/acl/lister', { policy: 'path "deep/*" { capabilities = ["list"] }' })
  const { auth } = await api('POST', 'auth/token/create', { policies: ['lister'] })
  const other = await enter(auth.client_token, '/secrets/deep%2F/list/')
  await other.getByRole('searchbox').waitFor()
  await absent(other.getByRole('button', { name: 'All folders below' }), 'offers to scan')
}

const results = (page) => page.getByRole('listbox', { name: 'Results' }).getByRole('option').evaluateAll((all) => all.map((o) => o.firstElementChild.textContent))

/** Ctrl+K, typing, the arrows and Enter are enough. A phone has the field too. */
export const header = withSampleData(async () => {
  const page = await enter(keys.root, '/')
  await page.getByRole('heading', { name: 'Start', level: 1 }).waitFor()
  await page.getByRole('link', { name: 'Quotas' }).waitFor() // the shortcuts listen, and the menu knows its pages
  const search = async (text, expected) => {
    await page.keyboard.press('Control+k')
    await page.keyboard.type(text)
    await page.getByText(`${expected.length} found`).waitFor()
    await eventually(() => results(page), expected, `the results for ${text}`)
  }
  await search('stripe', ['secret/teams/payments/stripe', 'secret/teams/search/stripe-mirror'])
  await page.keyboard.press('ArrowDown')
  await page.keyboard.press('ArrowDown')
  await both(page, 'search')
  await page.keyboard.press('Enter')
  await page.getByRole('heading', { name: 'stripe-mirror', level: 1 }).waitFor()
  for (const [text, result, heading] of [['payments policy', 'payments', 'payments'], ['reader', 'database/roles/reader', 'reader'], ['quotas', 'Quotas', 'Quotas']]) {
    await search(text, [result])
    await page.keyboard.press('Enter')
    await page.getByRole('heading', { name: heading, level: 1 }).waitFor()
  }

  const phone = await openAsAda()
  await phone.setViewportSize({ width: 360, height: 720 })
  await phone.getByRole('combobox', { name: 'Global search' }).click()
  await phone.keyboard.type('stripe')
  await phone.getByText('1 found').waitFor()
  await both(phone, 'small-search')
  await phone.getByRole('option', { name: 'secret/teams/payments/stripe' }).click()
  await phone.getByRole('heading', { name: 'stripe', level: 1 }).waitFor()
})

/** The search leads from one record straight to another of the same name. A discarded password must not follow. */
export const namesake = withSampleData(async () => {
  await api('POST', 'sys/auth/staff', { type: 'userpass' })
  await api('POST', 'auth/staff/users/ada', { password: 'hers' })
  // With rights on entities, the result would be her page.
  const token = await tokenWith({ 'auth/userpass/*': ['list', 'read', 'update'], 'auth/staff/*': ['list', 'read', 'update'] }, 'user-admin')
  const page = await enter(token, '/auth/userpass/users/edit/ada')
  await page.getByLabel('Password', { exact: true }).fill('for the first')
  await page.keyboard.press('Control+k')
  await page.keyboard.type('staff ada')
  await page.getByRole('option', { name: 'auth/staff/users/ada' }).click()
  await page.getByRole('button', { name: 'Leave' }).click()
  await page.getByRole('link', { name: 'staff/', exact: true }).waitFor()
  await settled(page)
  await expect(page.getByLabel('Password', { exact: true }), 'the password in the second form').toHaveValue('')
  await api('DELETE', 'sys/auth/staff')
})
