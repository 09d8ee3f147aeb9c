// Adding and removing a key in a secret's rows, and generating a value.
import { confirm, watchWrites } from './confirmations.mjs'
import { absent, api, both, button, enter, equal, eventually, expect, keys, lacksSecret, tokenWith } from './lib.mjs'
import { editValue, withMount } from './secret-values.mjs'

const secretPage = '/secrets/rows%2F/show/app'
const put = (data) => api('POST', 'rows/data/app', { data })
const stored = async () => (await api('GET', 'rows/data/app')).data.data
const nameField = (page) => page.getByLabel('Name of the new key')
const valueField = (page) => page.getByLabel(/^Value of /)
const rows = (page) => page.locator('.pairs dt').allInnerTexts()

async function submitKey(page, key, value) {
  await nameField(page).fill(key)
  await valueField(page).fill(value)
  await page.keyboard.press('Enter')
}

async function askToRemove(page, key) {
  await button(page, `More about ${key}`).click()
  await page.getByRole('menuitem', { name: 'Remove this key…' }).click()
}

export const guards = withMount('2', async () => {
  await put({ a: 'old' })
  const page = await enter(keys.root, secretPage)
  const refusal = page.getByText('This key already exists')

  await button(page, 'Edit a').click()
  await valueField(page).press('Enter')
  await button(page, 'Add a key').click()
  await submitKey(page, 'a', 'mine')
  await refusal.waitFor()
  equal(await stored(), { a: 'old' }, 'after an empty edit, and adding a key that exists')

  await put({ a: 'old', b: 'theirs' })
  await submitKey(page, 'b', 'mine')
  await refusal.waitFor()
  await submitKey(page, 'c', 'mine')
  await button(page, 'Save merged secret').click()
  await button(page, 'Edit c').waitFor()
  equal(await stored(), { a: 'old', b: 'theirs', c: 'mine' }, 'after two people added keys')

  await askToRemove(page, 'a')
  await put({ a: 'theirs' })
  await confirm(page, 'Remove')
  await page.getByText('so nothing was removed').waitFor()
  equal(await stored(), { a: 'theirs' }, 'after removing a key that had changed')
})

export const addAndRemove = withMount('2', async () => {
  for (const capability of ['update', 'patch']) {
    await put({ zone: 'z', key10: 'k', App: { a: 1 }, key2: 'k' })
    const page = await enter(await tokenWith({ 'rows/data/app': ['read', capability] }, 'rows'), secretPage)
    const order = ['App', 'key2', 'key10', 'zone']
    await eventually(() => rows(page), order, 'the rows')
    await editValue(page, 'zone', 'changed')
    equal(await rows(page), order, `the rows after saving with ${capability}`)

    await button(page, 'Add a key').click()
    await expect(nameField(page)).toBeFocused()
    const sent = watchWrites(page)
    await submitKey(page, '', 'value')
    await page.getByText('Enter a name for the key').waitFor()
    await submitKey(page, 'PASSWORD=hunter2', 'value')
    await page.getByText('would appear unhashed').waitFor()
    await both(page, 'row-add')
    equal(sent, [], 'writes of invalid keys')

    await submitKey(page, '__proto__', 'added')
    await expect(button(page, 'Add a key')).toBeFocused()
    await askToRemove(page, 'App')
    await both(page, 'row-remove')
    await confirm(page, 'Remove')
    await expect(button(page, 'Add a key')).toBeFocused()
    equal(Object.entries(await stored()).sort(), [['__proto__', 'added'], ['key10', 'k'], ['key2', 'k'], ['zone', 'changed']], `the secret with ${capability}`)
  }

  const reader = await enter(await tokenWith({ 'rows/data/app': ['read'] }, 'rows'), secretPage)
  await button(reader, 'More about zone').click()
  await eventually(() => reader.getByRole('menuitem').allInnerTexts(), ['Share this key once…'], 'the menu of a reader')
  await reader.keyboard.press('Escape')
  await absent(button(reader, 'Add a key'), 'offers to add')
})

export const unversioned = withMount('1', async () => {
  await api('POST', 'rows/app', { a: 'old' })
  const page = await enter(keys.root, secretPage)
  await button(page, 'Add a key').click()
  await submitKey(page, 'b', 'added')

  await askToRemove(page, 'a')
  await expect(button(page, 'Remove')).toBeDisabled()
  await confirm(page, 'Remove', 'a')
  await eventually(() => rows(page), ['b'], 'the rows')
  equal((await api('GET', 'rows/app')).data, { b: 'added' }, 'the secret')

  await button(page, 'More about b').click()
  await eventually(() => page.getByRole('menuitem').allInnerTexts(), ['Share this key once…'], 'the menu of the last key')
})

export const generate = withMount('2', async () => {
  const old = 'the old password'
  await put({ password: old })
  const policy = 'length = 9\nrule "charset" { charset = "xy" }'
  for (const name of ['rows-allowed', 'rows-denied']) await api('POST', `sys/policies/password/${name}`, { policy })
  try {
    const rules = { 'rows/data/app': ['read', 'update'], 'sys/policies/password/': ['list'], 'sys/policies/password/rows-allowed/generate': ['read'] }
    const page = await enter(await tokenWith(rules, 'rows'), secretPage)
    await button(page, 'Edit password').click()
    await expect(valueField(page), 'the field before the user asks').toHaveValue('')
    await lacksSecret(page, old, 'the page has the old value')
    await both(page, 'row-edit')
    await button(page, 'Edit the current value').click()
    await expect(valueField(page)).toHaveValue(old)

    await button(page, 'Generate').click()
    const offered = ['Generate 32 letters and digits', 'Generate with the policy rows-allowed']
    await eventually(() => page.getByRole('menuitem').allInnerTexts(), offered, 'the generators')
    await page.keyboard.press('Escape') // closes only the menu

    for (const [name, pattern] of [[offered[0], /^[A-Za-z0-9]{32}$/], [offered[1], /^[xy]{9}$/]]) {
      await button(page, 'Generate').click()
      await page.getByRole('menuitem', { name }).click()
      await expect(valueField(page)).toHaveValue(pattern)
      await expect(valueField(page)).toBeFocused()
    }
    const password = await valueField(page).inputValue()
    await page.keyboard.press('Enter')
    await eventually(stored, { password }, 'the generated value')
  } finally {
    for (const name of ['rows-allowed', 'rows-denied']) await api('DELETE', `sys/policies/password/${name}`)
  }
})

export const lineEndings = withMount('2', async () => {
  await put({ text: 'a\r\nb' })
  const page = await enter(keys.root, secretPage)
  await button(page, 'Edit text').click()
  await valueField(page).fill('x\ny')
  await button(page, 'Save').click()
  await eventually(stored, { text: 'x\ny' }, 'the new value')
})
