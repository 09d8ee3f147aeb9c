// Comparing environments, and filling their gaps.
import { absent, api, both, button, check, enter, equal, eventually, expect, keys, lacksSecret, nodes, settled, signIn, tokenWith } from './lib.mjs'

const table = (page) => page.getByRole('region', { name: 'Comparison' })
const dialog = (page) => page.getByRole('alertdialog')
const rows = (page) => table(page).locator('tbody tr').evaluateAll((all) =>
  all.map((row) => [...row.cells].map((cell) => cell.innerText.replace(/\s+/g, ' ').trim()).join(' | ')))

/** On a folder's page, compares exactly these columns, such as ['dev/', 'prod/']. */
export async function compareColumns(page, columns) {
  await page.getByRole('link', { name: 'Compare', exact: true }).click()

  const choices = page.getByRole('group', { name: 'Columns' })
  await choices.waitFor()
  for (const choice of await choices.locator('label').all()) await choice.setChecked(columns.includes(await choice.innerText()))

  await button(page, 'Read and compare').click()
  await table(page).waitFor()
}

/** In a comparison, copies a missing key to the secret at `path` in the mount, such as 'shop/prod/db'. */
export async function fillGap(page, key, path) {
  const add = button(page, `Add ${key} in ${path}`)
  await add.click()
  await button(page, 'A copy').click()
  await button(page, 'Copy value').click()
  await dialog(page).waitFor({ state: 'detached' })
  await add.waitFor({ state: 'detached' })
}

const withMount = (type, step) => async () => {
  await api('POST', 'sys/mounts/envs', { type })
  try {
    await step()
  } finally {
    await api('DELETE', 'sys/mounts/envs')
    await api('DELETE', 'sys/policies/acl/envs')
  }
}

const folder = '/secrets/envs%2F/list/shop/'
const put = (name, data) => api('POST', `envs/data/shop/${name}`, { data })
const get = async (name) => (await api('GET', `envs/data/shop/${name}`)).data.data

/** Sends and returns JSON as a string, which keeps big numbers exact. */
async function rawJson(method, name, body) {
  const response = await fetch(`${nodes[0]}/v1/envs/data/shop/${name}`, { method, body, headers: { 'X-Vault-Token': keys.root } })
  check(response.ok, `${method} ${name}: ${response.status}`)
  return response.text()
}

async function expectRefusal(page, key, path, changed) {
  await button(page, `Add ${key} in ${path}`).click()
  await button(page, 'Copy value').click()
  await dialog(page).getByText(`${changed} changed after you compared it`).waitFor()
  await button(page, 'Cancel').click()
}

export const folders = withMount('kv-v2', async () => {
  const limits = '"limits":[9007199254740993,1.0,{"max":null}]'
  await rawJson('POST', 'dev/db', `{"data":{${limits},"password":"hush-dev","user":"hush"}}`)
  await put('staging/db', { password: 'hush-staging', user: 'hush' })
  await put('prod/db', { password: 'hush-staging', user: 'hush' })
  await put('dev/mail/smtp%20%231', { token: 'hush-mail' })
  await put('staging/mail/smtp%20%231', { token: 'hush-mail' })
  await api('DELETE', 'envs/data/shop/staging/mail/smtp%20%231')
  await api('POST', 'envs/config', { cas_required: true })

  const page = await enter(keys.root, `${folder}?tab=compare`)
  const reads = () => page.evaluate(() => performance.getEntriesByType('resource').filter((entry) => entry.name.includes('/v1/envs/data/')).length)
  await button(page, 'Read and compare').waitFor()
  await both(page, 'compare-choose')
  await settled(page)
  equal(await reads(), 0, 'reads after opening a link')

  await button(page, 'Read and compare').click()
  await eventually(() => rows(page), [
    'db limits | Present | Missing Add… | Missing Add…',
    'db password | Own value | Shared with prod Replace… | Shared with staging Replace…',
    'db user | Same | Same | Same',
    'mail/smtp #1 token | Present | Deleted | Missing Add…',
  ], 'the table')
  await page.evaluate(() => dispatchEvent(new Event('visibilitychange')))
  await both(page, 'compare', { rules: true, colours: true })
  await settled(page)
  equal(await reads(), 6, 'reads after the window regained focus')

  await fillGap(page, 'limits', 'shop/prod/db')
  await eventually(() => page.evaluate(() => document.activeElement.closest('td')?.dataset.head), 'prod/', 'the focused column')

  await page.setViewportSize({ width: 360, height: 720 })
  await button(page, 'Gaps (2)').click()
  await eventually(() => rows(page), ['db limits | Same as prod | Missing Add… | Same as dev', 'mail/smtp #1 token | Present | Deleted | Missing Add…'], 'the gaps')
  await both(page, 'compare-phone', { fullPage: true })

  await button(page, 'Shared passwords (1)').click()
  await eventually(async () => (await rows(page)).length, 1, 'rows with a shared password')
  await lacksSecret(page, 'hush', 'a value is in the DOM')
  await button(page, 'Replace password in shop/prod/db').click()
  await expect(button(page, 'Replace value'), 'an empty value').toBeDisabled()
  await dialog(page).getByLabel('Value', { exact: true }).fill('hush-prod')
  await both(page, 'compare-replace')
  await button(page, 'Replace value').click()
  await page.getByText('No shared passwords found').waitFor()
  await button(page, 'All (4)').click()
  await eventually(async () => (await rows(page))[1], 'db password | Own value | Own value | Own value', 'different passwords')

  const stored = await rawJson('GET', 'prod/db')
  for (const pair of [limits, '"password":"hush-prod"', '"user":"hush"']) check(stored.includes(pair), `${stored} lacks ${pair}`)

  await fillGap(page, 'token', 'shop/prod/mail/smtp #1')
  equal(await get('prod/mail/smtp%20%231'), { token: 'hush-mail' }, 'the created secret')

  await page.getByRole('link', { name: 'Back to list' }).click()
  await page.getByRole('link', { name: 'Compare', exact: true }).click()
  await button(page, 'Read and compare').waitFor()
})

export const ownValues = withMount('kv-v2', async () => {
  const settings = Object.fromEntries(Array.from({ length: 40 }, (_, i) => [`setting_${i}`, 'on']))
  await put('dev/db', { ...settings, password: 'hush-dev', port: 5432, token: 'hush-token' })
  await put('prod/db', settings)
  const value = (page) => dialog(page).getByLabel('Value', { exact: true })

  const page = await enter(keys.root, folder)
  await compareColumns(page, ['dev/', 'prod/'])
  await table(page).locator('tbody tr').last().scrollIntoViewIfNeeded()
  await expect(table(page).locator('tbody tr').first()).not.toBeInViewport()
  const coversHeader = (header) => {
    const { x, y, width, height } = header.getBoundingClientRect()
    return document.elementFromPoint(x + width / 2, y + height / 2) !== header
  }
  await eventually(() => page.getByRole('columnheader', { name: 'prod/' }).evaluate(coversHeader), false, 'the header is out of view')

  await button(page, 'Add password in shop/prod/db').click()
  await button(page, 'A copy').click()
  await dialog(page).getByText('Production would share this password').waitFor()
  await button(page, 'Its own value').click()
  await dialog(page).getByRole('button', { name: /^Generate/ }).click()
  await page.getByRole('menuitem', { name: /32 letters/ }).click()
  await expect(value(page)).toHaveValue(/^\w{32}$/)
  const password = await value(page).inputValue()
  await both(page, 'compare-own-value', { colours: true })

  // After a change to another key, the second attempt keeps both.
  await put('prod/db', { theirs: '1' })
  await button(page, 'Add value').click()
  await dialog(page).getByText('changed after you compared it').waitFor()
  await button(page, 'Add value').click()
  await dialog(page).waitFor({ state: 'detached' })

  await button(page, 'Add port in shop/prod/db').click()
  await value(page).fill('6432') // production gets its own value by default
  await button(page, 'Add value').click()
  await dialog(page).waitFor({ state: 'detached' })
  equal(await get('prod/db'), { password, port: 6432, theirs: '1' }, 'the secret with its own values')

  // No attempt replaces a value that someone else added.
  await button(page, 'Add token in shop/prod/db').click()
  await value(page).fill('mine')
  await put('prod/db', { token: 'theirs' })
  for (let attempt = 0; attempt < 2; attempt++) {
    await button(page, 'Add value').click()
    await settled(page)
    await dialog(page).getByText('changed after you compared it').waitFor()
  }
  equal(await get('prod/db'), { token: 'theirs' }, 'the concurrent write')
})

export const passwordInUrl = withMount('kv-v2', async () => {
  await put('dev/db', { url: 'postgres://app:hush@dev/shop' })
  await put('prod/db', { url: 'postgres://app:hush@prod/shop' })

  const page = await enter(keys.root, folder)
  await compareColumns(page, ['dev/', 'prod/'])
  await page.getByText('It goes by key names and formats').waitFor()
  await button(page, 'Replace url in shop/prod/db').click()
  await dialog(page).getByText('replaces the whole value').waitFor()
  await absent(dialog(page).getByRole('button', { name: /^Generate/ }), 'offers to generate a URL')
  await both(page, 'compare-whole-value')
})

export const guards = withMount('kv-v2', async () => {
  await put('dev/db', { a: '1' })
  await put('staging/db', { b: '1' })
  await put('prod/db', { a: '1' })
  const token = await tokenWith({
    'envs/metadata/*': ['list'],
    'envs/metadata/shop/prod/*': ['deny'],
    'envs/data/shop/dev/*': ['read'],
    'envs/data/shop/staging/*': ['read', 'update'],
  }, 'envs')
  const target = 'shop/staging/db'

  const page = await enter(token, folder)
  await compareColumns(page, ['dev/', 'staging/', 'prod/'])
  await eventually(() => rows(page), ['db a | Present | Missing Add… | No access', 'db b | Missing | Present | No access'], 'the table')
  await page.getByText('Could not list shop/prod/.').waitFor()
  await button(page, 'Gaps (2+)').waitFor()
  await button(page, 'Shared passwords (?)').click()
  await page.getByText('Unknown, because some secrets could not be read').waitFor()
  await button(page, 'All (2)').click()

  await put('dev/db', { a: '2' })
  await expectRefusal(page, 'a', target, 'shop/dev/db')

  // Someone else writes between the last read and the copy.
  await page.route(`**/v1/envs/data/${target}`, async (route) => {
    if (route.request().method() === 'POST') await put('staging/db', { b: '2' })
    await route.continue()
  })
  await expectRefusal(page, 'a', target, target)
  await page.unrouteAll()
  equal(await get('staging/db'), { b: '2' }, 'the concurrent write')

  await api('DELETE', `envs/data/${target}`)
  await expectRefusal(page, 'a', target, target)
  await eventually(() => rows(page), ['db a | Present | Deleted | No access'], 'the table after the deletion')

  await settled(page) // a refetch in flight would end the session before the click
  await api('POST', 'auth/token/revoke', { token })
  await button(page, 'Compare again').click()
  await signIn(page, keys.root)
  await button(page, 'Read and compare').waitFor()
  await absent(table(page), 'tables left from the previous session')
})

export const siblingSecrets = withMount('kv', async () => {
  await api('POST', 'envs/shop/blue', { port: 5432, debug: true })
  await api('POST', 'envs/shop/green', { host: 'db' })

  const page = await enter(keys.root, folder)
  await compareColumns(page, ['blue', 'green'])
  await fillGap(page, 'port', 'shop/green')
  equal((await api('GET', 'envs/shop/green')).data, { host: 'db', port: 5432 }, 'the target')
})
