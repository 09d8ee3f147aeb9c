// Nothing is deleted or replaced before the user has confirmed it.
import { absent, api, both, check, enter, equal, expect, keys } from './lib.mjs'

// The API takes these lookups as a POST. Pages send them in the background, at any time.
const lookups = /\/(sys\/capabilities-self|sys\/leases\/lookup|auth\/token\/lookup-accessor|identity\/lookup\/\w+)$/

export const isWrite = (request) => request.method() !== 'GET' && !lookups.test(request.url())

/** The writes and deletions that a page sends from now on. */
export function watchWrites(page) {
  const sent = []
  page.on('request', (r) => { if (isWrite(r)) sent.push(`${r.method()} ${new URL(r.url()).pathname}`) })
  return sent
}

/** Confirms the open dialog, and types `word` if it asks for one. */
export async function confirm(page, action, word) {
  const dialog = page.getByRole('alertdialog')
  if (word) await dialog.getByLabel(`Type ${word} to confirm`).fill(word)
  await dialog.getByRole('button', { name: action, exact: true }).click()
}

/** Every Delete that the server describes for SSH and TOTP asks first, and sends nothing if the user cancels. */
export async function generatedDeletes() {
  for (const type of ['ssh', 'totp']) {
    await api('POST', `sys/mounts/doomed-${type}`, { type })
    const page = await enter(keys.root, `/secrets/doomed-${type}%2F/show/requests`)
    const request = page.getByLabel('Request', { exact: true })
    await request.waitFor()
    const sent = watchWrites(page)
    const deletes = (await request.locator('option').allInnerTexts()).filter((text) => text.startsWith('Delete'))
    check(deletes.length > 0, `${type} has no Delete`)
    for (const name of deletes) {
      await request.selectOption(name)
      if (name.includes('{')) await page.getByRole('form', { name: 'Delete' }).getByRole('textbox').fill('one')
      await page.getByRole('button', { name: 'Delete', exact: true }).click()
      await expect(page.getByRole('alertdialog').getByRole('button', { name: 'Delete' }), `${name} needs no typed word`).toBeDisabled()
      await confirm(page, 'Cancel')
      await page.getByRole('button', { name: 'Delete', exact: true }).waitFor()
    }
    await absent(page.getByRole('alert'), 'errors after Cancel')
    equal(sent, [], 'requests after Cancel')
    await api('DELETE', `sys/mounts/doomed-${type}`)
  }
}

/** The SSH CA is created without a question, is not overwritten, and is deleted only after a typed confirmation. */
export async function sshCA() {
  await api('POST', 'sys/mounts/hosts', { type: 'ssh' })
  const page = await enter(keys.root, '/secrets/hosts%2F/show/requests')
  await page.getByLabel('Request', { exact: true }).selectOption('Write config/ca')
  await page.getByLabel('Key type', { exact: true }).fill('ssh-ed25519')
  await page.getByRole('button', { name: 'Write', exact: true }).click()
  await page.getByText('Done.').waitFor()
  const { data } = await api('GET', 'hosts/config/ca')
  await page.getByRole('button', { name: 'Write', exact: true }).click()
  await page.getByText('hosts/config/ca already exists, and was not changed.').waitFor()
  await page.getByLabel('Request', { exact: true }).selectOption('Delete config/ca')
  await page.getByRole('button', { name: 'Delete', exact: true }).click()
  await page.getByRole('alertdialog').getByText('Only a snapshot or an export of the whole cluster can bring it back').waitFor()
  await both(page, 'delete-ssh-ca')
  equal((await api('GET', 'hosts/config/ca')).data, data, 'the CA before the confirmation')
  await confirm(page, 'Delete', 'config/ca')
  await page.getByText('Deleted.').waitFor()
  check(await api('GET', 'hosts/config/ca').then(() => false, (e) => e.message.includes('400')), 'the CA is still there')
  await api('DELETE', 'sys/mounts/hosts')
}

/** A generated write replaces a TOTP key only after the user has loaded it and confirmed. */
export async function totpKey() {
  await api('POST', 'sys/mounts/seeds', { type: 'totp' })
  await api('POST', 'seeds/keys/ada', { generate: true, issuer: 'Old', account_name: 'ada', digits: 8 })
  const page = await enter(keys.root, '/secrets/seeds%2F/show/requests')
  await page.getByLabel('Request', { exact: true }).selectOption('Write keys/{name}')
  const sent = watchWrites(page)
  await page.getByLabel('Name', { exact: true }).fill('ada')
  await page.getByRole('button', { name: 'Write', exact: true }).click()
  await page.getByText('This name is taken').waitFor()
  await page.getByRole('button', { name: 'Load current values' }).click()
  await page.locator('input[value=Old]').fill('New')
  await page.getByRole('checkbox', { name: /^Generate/ }).check({ force: true })
  await page.getByRole('button', { name: 'Write', exact: true }).click()
  await page.getByRole('alertdialog').getByText('The key’s shared secret will be lost').waitFor()
  await both(page, 'replace-totp-key')
  equal(sent, [], 'requests before the confirmation')
  await confirm(page, 'Replace', 'ada')
  await page.getByRole('img', { name: 'Barcode' }).waitFor()
  const { data } = await api('GET', 'seeds/keys/ada')
  equal([data.issuer, data.digits], ['New', 8], 'the new key')
  await api('DELETE', 'sys/mounts/seeds')
}

/** The current version of a secret is deleted only after a confirmation. */
export async function currentVersion() {
  await api('POST', 'secret/data/in-use', { data: { a: 'b' } })
  const page = await enter(keys.root, '/secrets/secret%2F/show/in-use')
  await page.getByRole('button', { name: 'Show a', exact: true }).waitFor()
  await page.getByRole('button', { name: 'More about this secret' }).click()
  await page.getByRole('menuitem', { name: 'Delete this version…' }).click()
  await page.getByRole('alertdialog').waitFor()
  equal((await api('GET', 'secret/data/in-use')).data.data, { a: 'b' }, 'the secret before the confirmation')
  await confirm(page, 'Delete')
  await page.getByText('This version was deleted').waitFor()
}
