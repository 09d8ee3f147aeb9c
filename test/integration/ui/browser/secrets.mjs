// KV engines and their secrets: writing, versions, metadata, copying a value and sharing.
import { confirm } from './confirmations.mjs'
import { absent, api, both, check, concealed, enter, equal, eventually, expect, keys, open, retype, settled, until, vault } from './lib.mjs'

export async function enable() {
  const page = await enter(keys.root)
  await page.getByRole('heading', { name: 'Secrets', level: 1 }).waitFor()
  await page.getByRole('link', { name: 'Enable engine' }).click()
  await page.getByLabel('Path').fill('secret')
  await page.getByLabel('Description').fill('what the tests keep')
  await both(page, 'enable-engine')
  await page.getByRole('button', { name: 'Enable', exact: true }).click()
  await page.getByText('No secrets here yet').waitFor()
  await eventually(() => page.getByRole('heading', { level: 1 }).innerText(), 'secret/', 'the heading of a mount')
  await both(page, 'empty-engine')
  const { data } = await api('GET', 'sys/mounts/secret')
  equal([data.type, data.options.version, data.description], ['kv', '2', 'what the tests keep'], 'the mount')
}

/** What a token keeps for itself: the default policy, which everyone has, allows that and little else. */
export async function own() {
  const { auth } = await api('POST', 'auth/token/create', { policies: ['default'], ttl: '1h' })
  const page = await enter(auth.client_token)
  await page.getByRole('link', { name: 'cubbyhole/' }).click()
  await page.getByText('No secrets here yet').waitFor()
  await page.getByRole('link', { name: 'Create secret' }).click()
  await page.getByLabel('Path').fill('notes/first')
  await page.getByLabel('Key 1').fill('word')
  await page.getByLabel('Value 1').fill('mine')
  await save(page)
  await page.getByRole('heading', { name: 'first', level: 1 }).waitFor()
  await page.getByRole('tab', { name: 'Data' }).waitFor()
  await settled(page)
  await eventually(() => page.getByRole('tab').allInnerTexts(), ['Data'], 'what is said of it')
  equal((await api('GET', 'cubbyhole/notes/first', undefined, auth.client_token)).data, { word: 'mine' }, 'what is kept')
  await page.getByRole('link', { name: 'cubbyhole/' }).click()
  await page.getByRole('link', { name: 'notes/' }).waitFor()
  await both(page, 'cubbyhole')
}

/** An engine is described anew, and disabled with all that is in it. */
export async function tuned() {
  await api('POST', 'sys/mounts/old/scratch', { type: 'kv' })
  const page = await enter(keys.root)
  const choose = async (what) => {
    await page.getByRole('button', { name: 'More about old/scratch/' }).click()
    await page.getByRole('menuitem', { name: what }).click()
  }
  await choose('Tune…')
  await page.getByLabel('Description').fill('of the year before')
  await page.getByLabel('Max lease TTL').fill('90m')
  await both(page, 'engine-tune')
  await page.getByRole('button', { name: 'Save' }).click()
  await page.getByRole('cell', { name: 'of the year before' }).waitFor()
  const { data } = await api('GET', 'sys/mounts/old/scratch/tune')
  equal([data.description, data.max_lease_ttl], ['of the year before', 5400], 'what was tuned')
  await choose('Tune…')
  await expect(page.getByLabel('Max lease TTL')).toHaveValue('1h30m')
  await page.getByRole('button', { name: 'Cancel' }).click()
  await both(page, 'engines')
  await choose('Disable…')
  await page.getByLabel('Type old/scratch to confirm').fill('old/scratch')
  await page.getByRole('alertdialog').getByRole('button', { name: 'Disable' }).click()
  await page.getByRole('link', { name: 'old/scratch/' }).waitFor({ state: 'detached' })
  equal((await api('GET', 'sys/mounts')).data['old/scratch/'], undefined, 'the engine')
}

/** Writes a secret as the guide's reader does, and again; the command line sees both, and the page what the command line writes. */
export async function rotate() {
  const page = await enter(keys.root)
  await page.getByRole('link', { name: 'secret/' }).click()
  await page.getByRole('link', { name: 'Create secret' }).click()
  await page.getByLabel('Path').fill('storage/longhorn-r2')
  await page.getByLabel('Key 1').fill('AWS_ACCESS_KEY_ID')
  await page.getByLabel('Value 1').fill('AKIA1')
  await page.getByRole('button', { name: 'Add a key' }).click()
  await page.getByLabel('Key 2').fill('AWS_SECRET_ACCESS_KEY')
  await page.getByLabel('Value 2').fill('first\nsecond line')
  await both(page, 'create-secret')
  await save(page)
  await page.getByRole('heading', { name: 'longhorn-r2', level: 1 }).waitFor()
  await eventually(() => value(page, 'AWS_SECRET_ACCESS_KEY'), '••••••••••••', 'a value not asked for')
  await page.getByRole('button', { name: 'Show AWS_SECRET_ACCESS_KEY' }).click()
  await eventually(() => value(page, 'AWS_SECRET_ACCESS_KEY'), 'first\nsecond line', 'the value')
  await both(page, 'secret')
  equal(await vault('kv', 'get', '-field=AWS_ACCESS_KEY_ID', 'secret/storage/longhorn-r2'), 'AKIA1', 'for the command line')
  await page.getByRole('link', { name: 'New version' }).click()
  await page.getByLabel('Value 1').fill('AKIA2')
  await page.getByRole('button', { name: 'Review and save' }).click()
  const dialog = page.getByRole('dialog')
  await dialog.getByText('Show values').waitFor()
  await concealed(dialog.getByText('AKIA').filter({ visible: true }), 'the review shows values unasked')
  await dialog.getByText('Show values').click()
  await expect(dialog.getByRole('row').nth(1), 'the change in the review').toHaveText(/AKIA1\s+AKIA2/, { useInnerText: true })
  await both(page, 'review')
  await dialog.getByRole('button', { name: 'Save' }).click()
  await page.getByText('Version 2').waitFor()
  equal(await vault('kv', 'get', '-field=AWS_ACCESS_KEY_ID', 'secret/storage/longhorn-r2'), 'AKIA2', 'rotated, for the command line')
  await vault('kv', 'patch', 'secret/storage/longhorn-r2', 'AWS_ACCESS_KEY_ID=AKIA3')
  await until('the page shows version 3 to whoever comes back to it', async () => {
    await page.evaluate(() => document.dispatchEvent(new Event('visibilitychange', { bubbles: true })))
    return page.getByText('Version 3').isVisible()
  })
  await page.getByRole('link', { name: 'storage' }).click()
  await page.getByRole('link', { name: 'longhorn-r2' }).waitFor()
  await both(page, 'folder')
}

const value = (page, key) => page.locator('.pairs > div').filter({ has: page.getByText(key, { exact: true }) }).locator('dd').first().innerText()

export async function save(page) {
  await page.getByRole('button', { name: 'Review and save' }).click()
  await page.getByRole('dialog').getByRole('button', { name: 'Save' }).click()
}

/** Replaces the walkthrough's secret with one that has a version for each key ID. */
async function storeVersions(...ids) {
  await api('DELETE', 'secret/metadata/storage/longhorn-r2')
  for (const id of ids) await api('POST', 'secret/data/storage/longhorn-r2', { data: { AWS_ACCESS_KEY_ID: id, AWS_SECRET_ACCESS_KEY: 'first\nsecond line' } })
}

export async function versions() {
  await storeVersions('AKIA1', 'AKIA2', 'AKIA3')
  const page = await enter(keys.root, '/secrets/secret%2F/show/storage/longhorn-r2')
  await page.getByRole('tab', { name: 'Versions' }).click()
  await page.getByRole('button', { name: 'Compare versions' }).click()
  await page.getByLabel('Left').selectOption('1')
  await page.getByText('Show values').click()
  await page.getByRole('cell', { name: 'AKIA3' }).waitFor()
  await both(page, 'versions')
  const menu = async (version, item) => {
    await page.getByRole('button', { name: `Version ${version}`, exact: true }).click()
    await page.getByRole('menuitem', { name: item }).click()
  }
  await menu(1, 'Restore')
  await page.getByRole('button', { name: 'Restore' }).click()
  await page.getByRole('cell', { name: '4 current' }).waitFor()
  equal(await vault('kv', 'get', '-field=AWS_ACCESS_KEY_ID', 'secret/storage/longhorn-r2'), 'AKIA1', 'after the roll-back')
  await menu(2, 'Delete')
  await confirm(page, 'Delete')
  await page.getByRole('cell', { name: '2 deleted' }).waitFor()
  await menu(2, 'Undelete')
  await absent(page.getByRole('cell', { name: '2 deleted' }), 'version 2 is back')
  await menu(3, 'Destroy')
  await both(page, 'confirm')
  await page.getByRole('button', { name: 'Destroy', exact: true }).click()
  await page.getByRole('cell', { name: '3 destroyed' }).waitFor()
  const { data } = await api('GET', 'secret/metadata/storage/longhorn-r2')
  equal([data.current_version, data.versions[2].deletion_time, data.versions[3].destroyed], [4, '', true], 'the versions')
}

export async function metadata() {
  await storeVersions('AKIA1')
  const page = await enter(keys.root, '/secrets/secret%2F/show/storage/longhorn-r2')
  await page.getByRole('tab', { name: 'Metadata' }).click()
  await page.getByRole('button', { name: 'Edit', exact: true }).click()
  await page.getByLabel('Metadata key 1').fill('owner')
  await page.getByLabel('Metadata value 1').fill('team-storage')
  await page.getByLabel('Versions to keep').fill('7')
  await both(page, 'metadata-form')
  await page.getByRole('button', { name: 'Save' }).click()
  await page.getByText('team-storage').waitFor()
  await both(page, 'metadata')
  const { data } = await api('GET', 'secret/metadata/storage/longhorn-r2')
  equal([data.custom_metadata, data.max_versions], [{ owner: 'team-storage' }, 7], 'the metadata')
}

export async function json() {
  const page = await enter(keys.root, '/secrets/secret%2F/create/')
  await page.getByLabel('Path').fill('nested')
  await page.getByRole('button', { name: 'JSON' }).click()
  const editor = page.getByLabel('Secret as JSON')
  await retype(editor, '{"a": ')
  await page.getByText('Invalid JSON').waitFor()
  await expect(page.getByRole('button', { name: 'Review and save' }), 'half a JSON text can be saved').toBeDisabled()
  await retype(editor, '{"a": {"b": [1, true]}, "c": "text"}')
  await both(page, 'json')
  await page.getByRole('button', { name: 'Keys', exact: true }).click()
  await expect(page.getByLabel('Value 1, as JSON'), 'a value that is no text').toHaveValue('{\n  "b": [\n    1,\n    true\n  ]\n}')
  await expect(page.getByLabel('Value 2', { exact: true }), 'a value that is text').toHaveValue('text')
  await save(page)
  await page.getByRole('heading', { name: 'nested', level: 1 }).waitFor()
  equal((await api('GET', 'secret/data/nested')).data.data, { a: { b: [1, true] }, c: 'text' }, 'what was saved')
}

/** The link shows the secret once, to a browser that has no session. */
export async function share() {
  await storeVersions('AKIA1')
  const page = await enter(keys.root, '/secrets/secret%2F/show/storage/longhorn-r2')
  await page.getByRole('button', { name: 'More about this secret' }).click()
  await page.getByRole('menuitem', { name: 'Share once' }).click()
  await page.getByRole('button', { name: 'Create link' }).click()
  const link = await page.getByLabel('Link', { exact: true }).innerText()
  await both(page, 'share')
  const other = await open(link)
  await other.getByRole('button', { name: 'Open secret' }).waitFor()
  await expect(other, 'the token stays in the address').not.toHaveURL(/#/)
  await other.getByRole('button', { name: 'Open secret' }).click()
  await other.getByRole('button', { name: 'Show AWS_ACCESS_KEY_ID' }).click()
  await other.getByText('AKIA1').waitFor()
  await both(other, 'unwrap')
  const late = await open(link)
  await late.getByRole('button', { name: 'Open secret' }).click()
  await late.getByText('This link no longer works').waitFor()
}

export async function manifest() {
  await storeVersions('AKIA1')
  const page = await enter(keys.root, '/secrets/secret%2F/show/storage/longhorn-r2')
  await page.getByRole('tab', { name: 'Use it' }).click()
  await page.getByLabel('Role', { exact: true }).selectOption('other')
  await page.getByLabel('Name of the role').fill('longhorn-role')
  await page.getByLabel('Kubernetes namespace', { exact: true }).fill('longhorn-system')
  await page.getByLabel('Server address').fill('http://vault.vault:8200')
  const shown = page.getByLabel('VaultSecret manifest', { exact: true })
  for (const want of ['kind: VaultSecret', "namespace: 'longhorn-system'", "role: 'longhorn-role'", "path: 'secret/storage/longhorn-r2'", "version: '2'"]) {
    await expect(shown, 'the manifest').toContainText(want)
  }
  await concealed(shown.filter({ hasText: 'AKIA' }), 'the manifest holds a value')
  await both(page, 'use-it')
  const command = (await page.getByLabel('Command line', { exact: true }).innerText()).split(' ').slice(1)
  check((await vault(...command)).includes('AKIA1'), 'the command does not show the secret')
}


/** A copied value stays in the clipboard for a minute, unless something else is there by then. */
export async function clipboardIsCleared() {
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
