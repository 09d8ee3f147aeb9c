// The search finds tasks, key names and people, and forgives a typo.
import { absent, api, both, enter, eventually, expect, keys, lacksSecret, tokenWith } from './lib.mjs'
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

export const keyNames = withSampleData(async () => {
  const value = 'whsec_a_value_that_nobody_may_see'
  for (const path of ['teams/payments/app', 'teams/search/app']) await api('POST', `secret/data/${path}`, { data: { STRIPE_WEBHOOK: value } })
  const [hers, theirs] = ['payments', 'search'].map((team) => `/ui/secrets/secret%2F/show/teams/${team}/app`)

  const page = await enter(keys.root, '/secrets')
  const requests = []
  page.on('request', (request) => requests.push(new URL(request.url()).pathname))
  await search(page, 'stripe_webhook')
  await eventually(() => options(page), [hers, theirs], 'the secrets with that key')
  await page.getByRole('option', { name: 'secret/teams/payments/app Key: STRIPE_WEBHOOK' }).waitFor()
  await lacksSecret(page, value, 'the results have a value')
  await eventually(() => requests.filter((path) => /^\/v1\/secret\/|ui\/search/.test(path)), ['/v1/sys/internal/ui/search'], 'the requests')
  await both(page, 'search-keys')
  await search(page, value)
  await page.getByText('No matches in this namespace.').waitFor()

  const token = await tokenWith({ 'secret/metadata/*': ['list'], 'secret/subkeys/teams/payments/*': ['read'] }, 'key-names')
  const narrow = await enter(token, '/secrets')
  await search(narrow, 'stripe_webhook')
  await narrow.getByText('1 found.').waitFor()
  await eventually(() => options(narrow), [hers], 'the results with few rights')
  const unread = narrow.getByText('Keys were not searched in secrets that your token cannot read.')
  await absent(unread, 'a warning after a successful search')
  await search(narrow, 'no_such_key')
  await unread.waitFor()
})

export const withoutList = withSampleData(async () => {
  const page = await enter(await tokenWith({ 'secret/data/teams/*': ['read'] }, 'no-list'), '/secrets')
  await search(page, 'stripe_webhook')
  await page.getByText('only in folders that your token may list').waitFor()
  await both(page, 'search-without-list')
})

export const wholeNames = withSampleData(async () => {
  await api('POST', 'secret/data/dbr', { data: { key: 'v' } })
  await api('POST', 'auth/userpass/users/dbrown', { password: 'a long password' })
  const { entity_id: id } = (await api('POST', 'auth/userpass/login/dbrown', { password: 'a long password' }, '')).auth

  const page = await enter(keys.root, '/secrets')
  await search(page, 'dbr')
  await eventually(() => options(page), ['/ui/secrets/secret%2F/show/dbr', `/ui/identity/entity/${id}`], 'the results for the secret’s name')
  await page.keyboard.press('Enter')
  await page.getByRole('heading', { name: 'dbr', exact: true, level: 1 }).waitFor()

  await api('POST', 'secret/data/brown', { data: { key: 'v' } })
  await api('POST', 'secret/data/dan-brown-notes', { data: { key: 'v' } })
  await api('POST', `identity/entity/id/${id}`, { name: 'Dan Brown' })
  await page.reload()
  for (const [text, url] of [['brown', '/ui/secrets/secret%2F/show/brown'], ['dan brown', `/ui/identity/entity/${id}`]]) {
    await search(page, text)
    await page.getByText(/^\d+ found/).waitFor()
    await eventually(async () => (await options(page))[0], url, `the first result for ${text}`)
  }
  await api('DELETE', `identity/entity/id/${id}`)
})

export const people = withSampleData(async () => {
  const page = await enter(keys.root, '/secrets')
  await search(page, 'ada')
  await page.getByRole('option', { name: 'ada (userpass) person' }).click() // she has no entity yet
  await page.getByRole('heading', { name: 'ada (userpass)', level: 1 }).waitFor()

  const { entity_id: id } = (await api('GET', 'auth/token/lookup-self', undefined, await adaToken())).data
  await api('POST', `identity/entity/id/${id}`, { name: 'Augusta Lovelace' })
  await page.goto(new URL('/ui/secrets', page.url()).href)
  for (const text of ['ada', 'userpass ada', 'lovel']) {
    await search(page, text)
    await expect(page.getByRole('option', { name: 'Augusta Lovelace person' }), `her results for ${text}`).toHaveCount(1)
    await expect(page.getByRole('status').filter({ hasText: 'found.' })).toBeVisible()
    await expect(page.getByRole('option', { name: 'users/ada' }), 'the raw form').toHaveCount(0)
  }
  await page.keyboard.press('Enter')
  await page.getByRole('heading', { name: 'Augusta Lovelace', level: 1 }).waitFor()
  await api('DELETE', `identity/entity/id/${id}`)
})

export const newSecret = withSampleData(async () => {
  const create = '/ui/secrets/secret%2F/create/teams/payments'
  const first = async (page) => (await options(page))[0]?.replace(/\/$/, '')
  for (const start of ['show/teams/payments/stripe', 'list/teams/payments']) {
    const page = await enter(keys.root, `/secrets/secret%2F/${start}`)
    await search(page, 'new secret')
    await eventually(() => first(page), create, `the first result on ${start}`)
    await page.getByRole('option', { name: 'Create a secret in secret/ page' }).waitFor()
    await page.keyboard.press('Enter')
    await expect(page.getByLabel('Path', { exact: true })).toHaveValue('teams/payments/')
  }

  const hers = await enter(await adaToken(), '/secrets')
  await search(hers, 'create a secret')
  await eventually(() => first(hers), create, 'her folder')
  await expect(hers.getByRole('option', { name: 'Create a secret in' }), 'her folders').toHaveCount(1)

  await search(hers, 'new secret prod')
  await eventually(() => first(hers), create, 'her folder, although no folder has that name')
})
