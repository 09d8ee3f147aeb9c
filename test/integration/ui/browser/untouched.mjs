// What the pages must not change: numbers, odd names, other people's secrets.
import { readFileSync } from 'node:fs'
import { confirm } from './confirmations.mjs'
import { api, both, check, enter, equal, eventually, expect, keys, nodes, open, tokenWith, until } from './lib.mjs'
import { save } from './secrets.mjs'

/** Asks the API for the text of an answer, which JSON.parse would round. */
async function raw(method, path, body) {
  const answer = await fetch(`${nodes[0]}/v1/${path}`, { method, body, headers: { 'X-Vault-Token': keys.root } })
  const text = await answer.text()
  check(answer.ok, `${method} ${path}: ${answer.status} ${text}`)
  return text
}
const numbers = '"big":9007199254740993,"id":12345678901234567890,"one":1.0,"exp":1e2'

/** A secret with numbers that JavaScript rounds, and a key called __proto__, is edited, restored and copied. */
export async function exact() {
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

/** A copied value stays in the clipboard for a minute, unless something else is there by then. */
export async function clipboard() {
  await api('POST', 'secret/data/copied', { data: { note: 'old' } })
  const page = await enter(keys.root, '/secrets/secret%2F/show/copied', { ahead: 0 })
  const text = () => page.evaluate(() => navigator.clipboard.readText())
  for (const meanwhile of ['other text', '']) {
    await page.getByRole('button', { name: 'Copy note' }).click()
    await until('it is copied', async () => await text() === 'old')
    if (meanwhile) await page.evaluate((t) => navigator.clipboard.writeText(t), meanwhile)
    await page.getByText('The clipboard will be cleared in one minute').last().waitFor()
    await page.clock.fastForward('01:01')
    if (meanwhile) equal(await text(), meanwhile, 'the clipboard after a minute')
    else await until('the clipboard is emptied', async () => await text() === '')
  }
}

/** A new secret does not go where another one is. */
export async function taken() {
  await api('POST', 'secret/data/taken', { data: { theirs: '1' } })
  const page = await enter(keys.root, '/secrets/secret%2F/create/')
  await page.getByLabel('Path').fill('taken')
  await page.getByLabel('Key 1').fill('mine')
  await page.getByLabel('Value 1').fill('2')
  await save(page)
  const dialog = page.getByRole('dialog', { name: 'This path is taken' })
  await dialog.waitFor()
  await both(page, 'taken')
  await dialog.getByRole('button', { name: 'Choose another path' }).click()
  await page.getByLabel('Path').fill('not-taken')
  await save(page)
  await page.getByRole('heading', { name: 'not-taken', level: 1 }).waitFor()
  equal((await api('GET', 'secret/data/taken')).data.data, { theirs: '1' }, 'the other secret')
}

/** Keys come from a .env file. */
export async function pasted() {
  const page = await enter(keys.root, '/secrets/secret%2F/create/')
  await page.getByLabel('Path').fill('from-file')
  await page.getByRole('button', { name: 'Import from a file…' }).click()
  const dialog = page.getByRole('dialog', { name: 'Paste a .env or JSON file' })
  await dialog.getByLabel('Choose a file').setInputFiles({ name: '.env', mimeType: 'text/plain', buffer: Buffer.from('\uFEFFDB_USER=ada\r\nDB_PASS="p@ss wörd"\r\n', 'utf16le') })
  await dialog.getByText('DB_USER, DB_PASS').waitFor()
  await both(page, 'pasted')
  await dialog.getByRole('button', { name: 'Add these keys' }).click()
  await save(page)
  await page.getByRole('heading', { name: 'from-file', level: 1 }).waitFor()
  equal((await api('GET', 'secret/data/from-file')).data.data, { DB_USER: 'ada', DB_PASS: 'p@ss wörd' }, 'the keys of the file')
  const download = page.waitForEvent('download')
  await page.getByRole('button', { name: 'Download' }).click()
  await page.getByRole('menuitem', { name: 'Download as .env' }).click()
  equal(readFileSync(await (await download).path(), 'utf8'), 'DB_USER=ada\nDB_PASS=\'p@ss wörd\'\n', 'the file that is saved')
}

/** Links that people have of Vault's own UI, and addresses of what is not there. */
export async function links() {
  await api('POST', 'secret/data/app/config', { data: { a: 'b' } })
  const page = await enter(keys.root, '/vault/secrets/secret/kv/app%2Fconfig/details')
  await page.getByRole('heading', { name: 'config', level: 1 }).waitFor()
  await eventually(() => page.title(), 'config · Strongroom', 'the title')
  const missing = await enter(keys.root, '/auth/none/users/edit/ann')
  await missing.getByText('There is no auth method at none/').waitFor()
  const out = await open(nodes[0] + '/ui/vault/auth?with=userpass')
  await out.getByLabel('Username').waitFor()
}

/** A method that was just enabled has all fields of its forms, though the page knew the API before. */
export async function described() {
  const page = await enter(keys.root, '/secrets/enable')
  await page.getByLabel('Type', { exact: true }).waitFor()
  await page.getByRole('link', { name: 'Auth methods' }).click()
  await page.getByRole('button', { name: 'Enable method' }).click()
  const dialog = page.getByRole('dialog')
  await dialog.getByLabel('Type', { exact: true }).selectOption('userpass')
  await dialog.getByLabel('Path', { exact: true }).fill('fresh')
  await page.route('**/specs/openapi*', async (route) => setTimeout(() => void route.continue(), 1000)) // a slow link
  await dialog.getByRole('button', { name: 'Enable' }).click()
  await page.getByRole('link', { name: 'fresh/' }).click()
  await page.getByRole('link', { name: 'Create user' }).click()
  const password = page.getByLabel('Password', { exact: true })
  await page.getByLabel('Name', { exact: true }).fill('ann')
  await page.getByRole('button', { name: 'Create', exact: true }).click()
  await eventually(() => page.getByRole('alert').allInnerTexts(), ['This field is required.'], 'what is wrong')
  await eventually(() => password.evaluate((e) => [e.required, e.ariaInvalid, e.form.querySelectorAll('input')[1] === e]), [true, 'true', true], 'its field, right after the name')
  await page.getByLabel('Token TTL', { exact: true }).fill('soon')
  await password.fill('pw')
  await page.getByRole('button', { name: 'Create', exact: true }).click()
  await page.getByRole('alert').filter({ hasText: /^Token TTL/ }).waitFor()
  await page.getByText(/more settings/).click()
  await page.getByLabel('Token type', { exact: true }).selectOption('batch')
  await page.setViewportSize({ width: 360, height: 720 })
  await eventually(() => page.locator('.form-grid .field').evaluateAll((all) => new Set(all.map((e) => e.getBoundingClientRect().left)).size), 1, 'columns in a narrow window')
  await both(page, 'small-form')
}

/** A secret is copied with its versions, moved, and found again by some words of its path. */
export async function moved() {
  await api('DELETE', 'secret/metadata/move/me').catch(() => {})
  for (const word of ['one', 'two']) await api('POST', 'secret/data/move/me', { data: { word } })
  await api('POST', 'secret/metadata/move/me', { custom_metadata: { owner: 'shop' }, max_versions: 20 })
  const page = await enter(keys.root, '/secrets/secret%2F/show/move/me')
  const ask = async (to, what) => {
    await page.getByRole('button', { name: 'More about this secret' }).click()
    await page.getByRole('menuitem', { name: 'Copy or move…' }).click()
    const dialog = page.getByRole('dialog', { name: 'Copy or move' })
    if (what === 'Move') await dialog.getByRole('button', { name: 'Move or rename' }).click()
    await dialog.getByLabel('New path').fill(to)
    await dialog.locator('button[type=submit]').click()
    if (what === 'Move') await confirm(page, 'Move')
    return dialog
  }
  await ask('move/copied', 'Copy')
  await page.getByRole('heading', { name: 'copied', level: 1 }).waitFor()
  equal((await api('GET', 'secret/data/move/copied?version=1')).data.data, { word: 'one' }, 'the first version of the copy')
  const { data } = await api('GET', 'secret/metadata/move/copied')
  equal([data.custom_metadata, data.max_versions, data.current_version], [{ owner: 'shop' }, 20, 2], 'the settings of the copy')
  const dialog = await ask('move/me', 'Move')
  await dialog.getByText('There is already a secret at secret/move/me').waitFor()
  await both(page, 'move')
  await dialog.getByRole('button', { name: 'Cancel' }).click()
  await ask('move/renamed prod', 'Move')
  await page.getByRole('heading', { name: 'renamed prod', level: 1 }).waitFor()
  check(await api('GET', 'secret/metadata/move/copied').then(() => false, (e) => e.message.includes('404')), 'what was moved is still there')
  await api('DELETE', 'secret/data/move/renamed%20prod')
  await api('POST', 'secret/data/move/renamed%20prod', { data: { word: 'three' } })
  await page.reload()
  const kept = await ask('move/lost', 'Move')
  await kept.getByText('Version 2 of move/renamed prod is deleted and would be lost').waitFor()
  await kept.getByRole('button', { name: 'Cancel' }).click()

  await api('POST', 'secret/data/move/timed', { data: { word: 'permanent' } })
  await api('POST', 'secret/metadata/move/timed', { delete_version_after: '1h' })
  await api('POST', 'secret/data/move/timed', { data: { word: 'expiring' } })
  await page.goto(`${nodes[0]}/ui/secrets/secret%2F/show/move/timed`)
  await ask('move/still-timed', 'Move')
  await page.getByRole('heading', { name: 'still-timed', level: 1 }).waitFor()
  const { versions } = (await api('GET', 'secret/metadata/move/still-timed')).data
  equal([versions[1].deletion_time !== '', versions[2].deletion_time !== ''], [false, true], 'which versions expire')

  await api('POST', 'secret/metadata/move/still-timed', { delete_version_after: '0s' })
  const refused = await ask('move/permanent', 'Move')
  await refused.getByText('Version 2 of move/still-timed expires, but its copy would not').waitFor()
  await refused.getByRole('button', { name: 'Cancel' }).click()

  await api('POST', 'secret/data/move/still-timed', { data: { word: 'permanent again' } })
  await api('POST', 'secret/metadata/move/still-timed', { delete_version_after: '1h' })
  await ask('move/permanent', 'Move')
  await refused.getByText('Version 2 of move/still-timed expires, but its copy would not').waitFor()
  await refused.getByRole('button', { name: 'Cancel' }).click()
  await api('GET', 'secret/data/move/still-timed')
  check(await api('GET', 'secret/metadata/move/permanent').then(() => false, (e) => e.message.includes('404')), 'a refused move wrote a copy')
}

/** A folder is renamed with all that is in it; what would be lost or overwritten stops it before anything is written. */
export async function folder() {
  for (const name of ['a', 'deep/b']) for (const word of ['one', 'two']) await api('POST', `secret/data/old/${name}`, { data: { word } })
  await api('POST', 'secret/metadata/old/deep/b', { max_versions: 20 })
  await api('POST', 'secret/data/other/a', { data: { theirs: '1' } })
  const page = await enter(keys.root, '/secrets/secret%2F/list/old/')
  await page.getByRole('button', { name: 'More about this folder' }).click()
  await page.getByRole('menuitem', { name: 'Copy or move…' }).click()
  const dialog = page.getByRole('dialog', { name: 'Copy or move this folder' })
  await dialog.getByRole('button', { name: 'Move or rename' }).click()
  await dialog.getByLabel('New folder').fill('other')
  await dialog.getByRole('button', { name: 'Move', exact: true }).click()
  await confirm(page, 'Move')
  await dialog.getByText('A different secret already exists at secret/other/a').waitFor()
  await both(page, 'move-folder')
  await dialog.getByLabel('New folder').fill('new')
  // It is stopped while it copies: all is still there, and it goes on from where it was.
  await page.route('**/v1/secret/metadata/new/deep/b', async (route) => {
    if (route.request().method() === 'POST') await dialog.getByRole('button', { name: 'Stop' }).click()
    await route.continue()
  })
  await dialog.getByRole('button', { name: 'Move', exact: true }).click()
  await confirm(page, 'Move')
  await dialog.getByText('Stopped. No secret was lost').waitFor()
  equal((await api('GET', 'secret/metadata/old?list=true')).data.keys, ['a', 'deep/'], 'the folder after it was stopped')
  await page.unroute('**/v1/secret/metadata/new/deep/b')
  await dialog.getByRole('button', { name: 'Move', exact: true }).click()
  await confirm(page, 'Move')
  await page.getByRole('heading', { name: 'new/', level: 1 }).waitFor()
  equal((await api('GET', 'secret/data/new/deep/b?version=1')).data.data, { word: 'one' }, 'an old version')
  check(await api('GET', 'secret/metadata/old?list=true').then(() => false, (e) => e.message.includes('404')), 'the old folder is still there')

  // Without access to the mount's configuration, only the copy shows that it would be permanent.
  await api('POST', 'secret/metadata/new/deep/b', { delete_version_after: '1h' })
  await api('POST', 'secret/data/new/deep/b', { data: { word: 'expiring' } })
  await api('POST', 'secret/metadata/new/deep/b', { delete_version_after: '0s' })
  const all = ['create', 'read', 'update', 'delete', 'list']
  const mover = await enter(await tokenWith({ 'secret/data/*': all, 'secret/metadata/*': all }, 'mover'), '/secrets/secret%2F/list/new/')
  await mover.getByRole('button', { name: 'More about this folder' }).click()
  await mover.getByRole('menuitem', { name: 'Copy or move…' }).click()
  await mover.getByRole('button', { name: 'Move or rename' }).click()
  await mover.getByLabel('New folder').fill('newer')
  await mover.getByRole('button', { name: 'Move', exact: true }).click()
  await confirm(mover, 'Move')
  await mover.getByText('expires, but its copy does not').waitFor()
  equal((await api('GET', 'secret/metadata/new?list=true')).data.keys, ['a', 'deep/'], 'the folder after a refused move')
}

/** The start page says what is left to do, and who has read a secret is one click away. */
export async function started() {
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

/** A value is made by a policy, and the name of a policy that does not exist is pointed out. */
export async function offered() {
  await api('POST', 'sys/policies/password/pins', { policy: 'length = 12\nrule "charset" { charset = "0123456789" }' })
  const page = await enter(keys.root, '/secrets/secret%2F/create/')
  await page.getByRole('button', { name: 'Generate a value for row 1' }).click()
  await page.getByRole('menuitem', { name: 'Generate with the policy pins' }).click()
  const value = page.getByLabel('Value 1')
  await expect(value, 'a value of the policy').toHaveValue(/^[0-9]{12}$/)
  await api('POST', 'sys/auth/names', { type: 'userpass' })
  const user = await enter(keys.root, '/auth/names/users/create')
  await user.getByLabel('Token policies', { exact: true }).fill('paymnts')
  await user.getByText('There is no policy called paymnts yet').waitFor()
  await both(user, 'policies-offered')
}
