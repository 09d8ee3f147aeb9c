// Editing a value in its row, a secret's history, and numbers that JavaScript would round.
import { absent, api, both, button, check, enter, equal, eventually, expect, keys, lacksSecret, nodes, settled, signIn, tokenWith } from './lib.mjs'

const field = (page, key) => page.getByLabel(`Value of ${key}`, { exact: true })
const tab = (page, name) => page.getByRole('tab', { name, exact: true }).click()
const focused = (locator) => expect(locator).toBeFocused()
const refetch = (page) => page.evaluate(() => dispatchEvent(new Event('visibilitychange')))

const secretPage = '/secrets/rows%2F/show/app'
const put = (data, token) => api('POST', 'rows/data/app', { data }, token)
const stored = async () => (await api('GET', 'rows/data/app')).data.data

async function recreate(data) {
  await api('DELETE', 'rows/metadata/app')
  await put(data)
}

async function typeValue(page, key, value) {
  await button(page, `Edit ${key}`).click()
  await field(page, key).fill(value)
}

/** On a secret's page, sets one value by clicking, and waits until it is saved. */
export async function editValue(page, key, value) {
  await typeValue(page, key, value)
  await button(page, 'Save').click()
  await field(page, key).waitFor({ state: 'detached' })
}

/** A step that runs with a KV mount at rows/. */
export const withMount = (version, step) => async () => {
  await api('POST', 'sys/mounts/rows', { type: 'kv', options: { version } })
  try {
    await step()
  } finally {
    await api('DELETE', 'sys/mounts/rows')
    await api('DELETE', 'sys/policies/acl/rows')
  }
}

export const editInRow = withMount('2', async () => {
  // JSON.parse and JSON.stringify would round these numbers.
  const raw = async (method, body) => (await fetch(`${nodes[0]}/v1/rows/data/app`, { method, body, headers: { 'X-Vault-Token': keys.root } })).text()
  const untouched = ['"big":9007199254740993', '"float":1.0', '"mixed":"a\\r\\nb\\n"', '"nested":{"a":null}', '"none":null']

  for (const capability of ['update', 'patch']) {
    await raw('POST', `{"data":{${untouched},"__proto__":"old","pem":"a\\r\\nb","port":1}}`)
    const page = await enter(await tokenWith({ 'rows/data/app': ['read', capability] }, 'rows'), secretPage)

    await button(page, 'Edit __proto__').press('Enter')
    await focused(field(page, '__proto__'))
    await page.keyboard.type('x')
    await page.keyboard.press('Shift+Enter')
    await page.keyboard.press('Enter')
    await button(page, 'Keep them').click()
    await focused(button(page, 'Edit __proto__'))

    await typeValue(page, 'big', '12a')
    await page.keyboard.press('Enter')
    await page.getByText('Enter JSON').waitFor()
    if (capability === 'patch') {
      await field(page, 'big').fill('null')
      await page.keyboard.press('Enter')
      await page.getByText('needs the update capability').waitFor()
      await both(page, 'row-invalid')
    }
    await page.keyboard.press('Escape')
    await focused(button(page, 'Edit big'))

    await button(page, 'Edit pem').click()
    await button(page, 'Edit the current value').click()
    await field(page, 'pem').fill('a\nc')
    await button(page, 'Save').click()
    await focused(button(page, 'Edit pem'))

    await editValue(page, 'port', '9007199254740995')
    const saved = await raw('GET')
    for (const pair of [...untouched, '"__proto__":"x\\n"', '"pem":"a\\r\\nc"', '"port":9007199254740995']) {
      check(saved.includes(pair), `with ${capability}, ${pair} is not in ${saved}`)
    }
  }
})

export const keepInput = withMount('2', async () => {
  await put({ a: 'old', b: 'old' })
  const token = await tokenWith({ 'rows/*': ['read', 'update'] }, 'rows')
  const page = await enter(token, secretPage)

  // A refetch does not move the base of the edit.
  await typeValue(page, 'a', 'mine')
  await put({ a: 'theirs', b: 'theirs' })
  await refetch(page)
  await page.getByText('Version 2').waitFor()
  await field(page, 'a').press('Enter')
  await page.getByRole('dialog').press('Escape')
  await focused(field(page, 'a'))
  await page.keyboard.press('Enter')
  await page.getByLabel('a: keep yours').check()
  await button(page, 'Save merged secret').click()
  await focused(button(page, 'Edit a'))
  equal(await stored(), { a: 'mine', b: 'theirs' }, 'after a conflict')

  // Only check-and-set can catch a write that arrives just before ours.
  await page.route('**/v1/rows/data/app', async (route) => {
    if (route.request().method() === 'POST') await put({ a: 'mine', b: 'raced' })
    await route.continue()
  })
  await typeValue(page, 'a', 'kept')
  await page.keyboard.press('Enter')
  await page.getByText('Version 4 was saved').waitFor()
  await settled(page) // a refetch in flight would end the session before the next click
  await page.unrouteAll()

  await api('POST', 'auth/token/revoke', { token })
  await button(page, 'Save merged secret').click()
  await signIn(page, keys.root)
  await field(page, 'a').waitFor({ state: 'detached' })
  equal(await stored(), { a: 'kept', b: 'raced' }, 'after signing in again')

  await typeValue(page, 'a', 'late')
  await api('DELETE', 'rows/data/app')
  await refetch(page)
  await field(page, 'a').press('Enter')
  await page.getByText('deleted while you were editing').waitFor()
  await expect(field(page, 'a'), 'the input after a deletion').toHaveValue('late')

  await tab(page, 'Versions')
  await settled(page) // the list must show the deletion above, and none of those below
  await button(page, 'Version 2').click()
  await page.getByRole('menuitem', { name: 'Restore' }).click()
  await api('POST', 'rows/delete/app', { versions: [2] })
  await button(page, 'Restore').click()
  await page.getByText('Nothing was restored').waitFor()
  await button(page, 'Cancel').click()

  await api('POST', 'rows/delete/app', { versions: [4] })
  await button(page, 'Compare versions').click()
  await page.getByText('Version 4 was deleted, so it cannot be compared').waitFor()

  await button(page, 'Version 1').click()
  await page.getByRole('menuitem', { name: 'Show' }).click()
  await button(page, 'Leave').click()
  await button(page, 'Show a').waitFor()
  await absent(button(page, 'Edit a'), 'edit buttons of an older version')

  // A recreated secret reuses its version numbers.
  await tab(page, 'Versions')
  await button(page, 'Version 1').click()
  await page.getByRole('menuitem', { name: 'Destroy' }).click()
  await recreate({ a: 'second' })
  await button(page, 'Destroy').click()
  await page.getByText('Version 1 was removed or replaced').waitFor()

  const form = await enter(keys.root, '/secrets/rows%2F/edit/app')
  await form.locator('.pair textarea').first().fill('mine')
  await recreate({ a: 'third' })
  await button(form, 'Review and save').click()
  await button(form, 'Save').click()
  await button(form, '1 left to choose').waitFor()
})

export const replacedVersion = withMount('2', async () => {
  await put({ a: 'first' })
  const withoutMetadata = await tokenWith({ 'rows/*': ['read', 'update', 'delete'], 'rows/metadata/*': ['deny'] }, 'rows')
  const page = await enter(withoutMetadata, secretPage)
  const refusal = page.getByText('was removed or replaced')
  const choose = async (action) => {
    await button(page, 'More about this secret').click()
    await page.getByRole('menuitem', { name: `${action} this version…` }).click()
  }

  for (const action of ['Delete', 'Destroy']) {
    await settled(page) // regaining the focus starts no refetch while one is in flight
    await choose(action)
    await recreate({ [`after${action}`]: 'kept' })
    await refetch(page)
    await page.getByText(`after${action}`).first().waitFor()
    await button(page, action).click()
    await refusal.waitFor()
    await button(page, 'Cancel').click()
  }

  await choose('Delete')
  await button(page, 'Delete').click()
  await button(page, 'Undelete').waitFor()
  await recreate({ a: 'withdrawn' })
  await api('DELETE', 'rows/data/app')
  await button(page, 'Undelete').click()
  await refusal.waitFor()
})

export const editUnversioned = withMount('1', async () => {
  const path = 'rows/app'
  await api('POST', path, { a: 'old', b: 1 })
  const page = await enter(keys.root, secretPage)

  await typeValue(page, 'a', 'mine')
  await api('POST', path, { a: 'old', b: 2 })
  await page.keyboard.press('Enter')
  await page.getByRole('dialog').waitFor()
  await api('POST', path, { a: 'theirs', b: 3 })
  await button(page, 'Save merged secret').click()
  await button(page, '1 left to choose').waitFor()
  await page.getByLabel('a: keep yours').check()
  await button(page, 'Save merged secret').click()
  await focused(button(page, 'Edit a'))
  equal((await api('GET', path)).data, { a: 'mine', b: 3 }, `${path} after two conflicts`)

  await typeValue(page, 'a', 'late')
  await api('DELETE', path)
  await refetch(page)
  await field(page, 'a').press('Enter')
  await page.getByText('deleted while you were editing').waitFor()
})

export const history = withMount('2', async () => {
  await api('POST', 'rows/metadata/app', { max_versions: 18 })
  for (let version = 1; version < 20; version++) await put({ password: `hunter${version}`, host: 'db', user: 'app' })
  const deploy = (await api('POST', 'auth/token/create', { display_name: 'deploy', ttl: '5m' })).auth.client_token
  await put({ password: 'hunter20', url: 'db', user: 'app' }, deploy)
  await api('POST', 'rows/delete/app', { versions: [7] }, deploy)
  await api('POST', 'rows/destroy/app', { versions: [5] })
  await api('POST', 'auth/token/revoke', { token: deploy })

  const page = await enter(await tokenWith({ 'rows/*': ['read'] }, 'rows'), `${secretPage}?tab=versions`)
  const row = (version) => page.locator('tbody tr').nth(20 - version)
  const keysOf = async (version) => (await row(version).locator('[data-head="Keys"]').innerText()).replace(/\s+/g, ' ').trim()
  const reads = () => page.evaluate(() => performance.getEntriesByType('resource').filter(({ name }) => name.includes('/v1/rows/data/')).length)

  await row(20).getByText('deploy').waitFor()
  await row(7).getByText(/Deleted by .*deploy/).waitFor()
  await button(page, 'Show changed keys').waitFor()
  await settled(page)
  equal(await reads(), 0, 'reads before the user asks')

  await button(page, 'Show changed keys').click()
  await eventually(() => keysOf(20), 'added url changed password removed host', 'the newest version')
  await settled(page)
  equal(await reads(), 11, 'reads for ten versions')
  await eventually(() => keysOf(8), 'Unknown: version 7 is deleted', 'after a deleted version')
  await eventually(() => keysOf(6), 'Unknown: version 5 is destroyed', 'after a destroyed version')
  await eventually(() => keysOf(3), 'Unknown: version 2 is no longer kept', 'after a pruned version')
  await lacksSecret(page, 'hunter', 'the history shows a value')

  await tokenWith({ 'rows/metadata/*': ['read'] }, 'rows')
  await button(page, 'Show the changes of version 10').click()
  await row(10).getByText('Permission denied').waitFor()
  await both(page, 'history-keys', { rules: true, fullPage: true })

  await tokenWith({ 'rows/*': ['read'] }, 'rows')
  await button(row(10), 'Try again').click()
  await eventually(() => keysOf(10), 'changed password', 'after a retry')

  await tab(page, 'Data')
  await button(page, 'Show url').waitFor()
  await absent(button(page, 'Edit url'), 'edit buttons of a reader')
})

/** Asks the API for the text of an answer, which JSON.parse would round. */
async function raw(method, path, body) {
  const answer = await fetch(`${nodes[0]}/v1/${path}`, { method, body, headers: { 'X-Vault-Token': keys.root } })
  const text = await answer.text()
  check(answer.ok, `${method} ${path}: ${answer.status} ${text}`)
  return text
}
const numbers = '"big":9007199254740993,"id":12345678901234567890,"one":1.0,"exp":1e2'

/** A secret with numbers that JavaScript rounds, and a key called __proto__, is edited, restored and copied. */
export async function exactNumbersAndKeys() {
  await raw('POST', 'secret/data/exact', `{"data":{${numbers},"__proto__":"pp","note":"old"}}`)
  const page = await enter(keys.root, '/secrets/secret%2F/edit/exact')
  const note = page.locator('.pair').filter({ has: page.locator('input[value="note"]') }).locator('textarea')
  const sent = []
  page.on('request', (r) => { if (r.url().endsWith('/secret/data/exact') && r.method() !== 'GET') sent.push([r.method(), r.postDataJSON().data]) })
  for (const word of ['new', 'newer']) {
    await note.fill(word)
    await page.getByRole('button', { name: 'Review and save' }).click()
    await eventually(() => page.getByRole('dialog').locator('td.name').allInnerTexts(), ['note'], 'what is to be saved')
    await both(page, 'exact')
    await page.getByRole('dialog').getByRole('button', { name: 'Save' }).click()
    await page.getByRole('heading', { name: 'exact', level: 1, exact: true }).waitFor()
    const stored = await raw('GET', 'secret/data/exact')
    for (const kept of [...numbers.split(','), '"__proto__":"pp"', `"note":"${word}"`]) check(stored.includes(kept), `after “${word}”, ${kept} is not in ${stored}`)
    await page.getByRole('link', { name: 'New version' }).click()
  }
  equal(sent, [['PATCH', { note: 'new' }], ['PATCH', { note: 'newer' }]], 'what was sent')
  await page.goBack()
  await page.getByRole('button', { name: 'Show big' }).click()
  await page.getByText('9007199254740993', { exact: true }).waitFor()
  await page.getByRole('button', { name: 'Copy one' }).click()
  await eventually(() => page.evaluate(() => navigator.clipboard.readText()), '1.0', 'the copied number')
  await page.getByRole('tab', { name: 'Versions' }).click()
  await page.getByRole('button', { name: 'Version 1', exact: true }).click()
  await page.getByRole('menuitem', { name: 'Restore' }).click()
  await page.getByRole('alertdialog').getByRole('button', { name: 'Restore' }).click()
  await page.getByRole('cell', { name: '4 current' }).waitFor()
  check((await raw('GET', 'secret/data/exact')).includes(numbers.split(',')[0]), 'restoring rounds')
}
