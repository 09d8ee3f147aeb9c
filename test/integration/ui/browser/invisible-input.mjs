// A saved value has no character that the user did not see, and loses none that it had.
import { compareColumns } from './compare.mjs'
import { confirm, watchWrites } from './confirmations.mjs'
import { field, submit } from './form-fixtures.mjs'
import { look, withMount } from './form-lib.mjs'
import { api, button, enter, equal, eventually, expect, keys, settled } from './lib.mjs'

const put = (path, data) => api('POST', `seen/data/${path}`, { data })
const stored = (path) => () => api('GET', `seen/data/${path}`).then(({ data }) => data.data, () => undefined)
const question = (page) => page.getByRole('alertdialog', { name: 'Keep invisible characters?' })

async function paste(input, text) {
  await input.page().evaluate((copied) => navigator.clipboard.writeText(copied), text)
  await input.press('ControlOrMeta+v')
}

export const secrets = () => withMount('seen', 'kv-v2', async () => {
  let page = await enter(keys.root, '/secrets/seen%2F/create/')
  await field(page, 'Path').fill('dev/db')
  await field(page, 'Key 1').fill('password')
  await field(page, 'Value 1').fill('typed')
  await field(page, 'Value 1').press('Enter')
  await button(page, 'Save').click()
  await eventually(stored('dev/db'), { password: 'typed' }, 'after Enter in a new secret')

  const row = field(page, 'Value of password')
  await button(page, 'Edit password').click()
  await paste(row, 'pasted\r\n')
  await row.press('Enter')
  await eventually(stored('dev/db'), { password: 'pasted' }, 'after pasting a line')

  await button(page, 'Edit password').click()
  await row.fill(' spaced\n')
  await page.getByText('This value starts with a space and ends with a line break.').waitFor()
  await look(page, 'padded-row')
  const sent = watchWrites(page)
  await row.press('Enter')
  await question(page).waitFor()
  await look(page, 'padded-question')
  await confirm(page, 'Cancel')
  await settled(page)
  equal(sent, [], 'requests after Cancel')

  await row.press('Enter')
  await confirm(page, 'Keep them')
  await eventually(stored('dev/db'), { password: ' spaced\n' }, 'after a confirmation')
  await button(page, 'Show password').click()
  await eventually(() => page.locator('pre.value .invisible').evaluateAll((marks) => marks.map((mark) => mark.dataset.marks)), ['␣', '↵'], 'the marks')
  await look(page, 'padded-value')

  await put('prod/db', { host: 'db' })
  page = await enter(keys.root, '/secrets/seen%2F/list/')
  await compareColumns(page, ['dev/', 'prod/'])
  await button(page, 'Add password in prod/db').click()
  await field(page, 'Value').fill('own ')
  await field(page, 'Value').press('Enter')
  await button(question(page), 'Cancel').click()
  await button(page, 'Trim').waitFor()
  await look(page, 'padded-compare')
  await button(page, 'Trim').click()
  await field(page, 'Value').press('Enter')
  await eventually(stored('prod/db'), { host: 'db', password: 'own' }, 'after Enter in Compare')

  const untouched = { mixed: 'a\r\nb\n', old: 'spaced ' }
  await put('files', { crlf: 'a\r\nb\r\n', ...untouched })
  page = await enter(keys.root, '/secrets/seen%2F/edit/files')
  await field(page, 'Value 1').focus()
  await page.keyboard.press('ControlOrMeta+End')
  await page.keyboard.type('c\n')
  await look(page, 'padded-form')
  await button(page, 'Review and save').click()
  await button(page, 'Save').click()
  await eventually(stored('files'), { crlf: 'a\r\nb\r\nc\r\n', ...untouched }, 'after editing a value with CRLF')

  await button(page, 'Edit crlf').waitFor()
  await page.goto(page.url().replace('/show/', '/edit/'))
  await field(page, 'Value 3').fill('new\u00a0')
  await button(page, 'Review and save').click()
  await expect(question(page)).toContainText('“old” ends with an invisible character.')
})

export async function passwords() {
  await api('POST', 'sys/auth/seen', { type: 'userpass' })
  const page = await enter(keys.root, '/auth/seen/users/create')
  await field(page, 'Name').fill('ada')
  await field(page, 'Password').fill('correct horse ')
  await submit(field(page, 'Password'))
  await expect(question(page)).toContainText('“Password” ends with a space.')
  await confirm(page, 'Cancel')
  await button(page, 'Trim').waitFor()
  await look(page, 'padded-password')

  await button(page, 'Trim').click()
  await submit(field(page, 'Password'))
  await page.getByText('ada saved.').waitFor()
  await api('POST', 'auth/seen/login/ada', { password: 'correct horse' }, '')
  await api('DELETE', 'sys/auth/seen')
}
