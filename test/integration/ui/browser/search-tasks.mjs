// The search finds pages by their task, and forgives a typo.
import { api, both, enter, eventually, expect, keys } from './lib.mjs'
import { adaToken, withSampleData } from './sample-data.mjs'

const search = (page, text) => page.getByRole('combobox', { name: 'Global search' }).fill(text)
const options = (page) => page.getByRole('listbox', { name: 'Results' }).getByRole('option').evaluateAll((all) => all.map((o) => o.getAttribute('href')))

export const tasksAndTypos = withSampleData(async () => {
  const page = await enter(keys.root, '/secrets')
  for (const [text, url] of Object.entries({
    unseal: '/cluster?tab=seal', restore: '/cluster?tab=snapshots', rekey: '/cluster?tab=seal', mfa: '/factors', connect: '/secrets', 'revoke a token': '/tokens',
    unsael: '/cluster?tab=seal', stirpe: '/secrets/secret%2F/show/teams/payments/stripe',
  })) {
    await search(page, text)
    await eventually(async () => (await options(page))[0], '/ui' + url, `the first result for ${text}`)
  }
  await page.getByText('No exact match.').waitFor()
  await page.keyboard.press('Enter') // only selects a guess
  await page.getByRole('option', { selected: true }).waitFor()
  await both(page, 'search-typo')

  // "quotes" is one letter away from the page Quotas. Enter waits for the secret, however slow the server is.
  await api('POST', 'secret/data/quotes', { data: { key: 'v' } })
  let hold
  const held = new Promise((resolve) => { hold = resolve })
  await page.route('**/v1/sys/internal/ui/search', hold, { times: 1 })
  await search(page, 'quotes')
  await page.keyboard.press('Enter')
  await page.getByText('Searching…').waitFor()
  await expect(page.getByRole('listbox', { name: 'Results' }).getByRole('option'), 'guesses before the response').toHaveCount(0)
  await (await held).continue()
  await page.getByRole('heading', { name: 'quotes', level: 1 }).waitFor()

  const hers = await enter(await adaToken(), '/secrets')
  await search(hers, 'mfa')
  await eventually(() => options(hers), ['/ui/account'], 'her results')
  await search(hers, 'rekey')
  await hers.getByText('No matches in this namespace.').waitFor()
})
