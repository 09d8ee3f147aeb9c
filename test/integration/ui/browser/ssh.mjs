// The pages of the SSH engine, checked with ssh-keygen and a real sshd.
import { join } from 'node:path'
import { confirm, watchWrites } from './confirmations.mjs'
import { field } from './form-fixtures.mjs'
import { checkNoComplaint, click, fact, fill, isGone, look, openFromStart, snippet, withMount, withNamespace } from './form-lib.mjs'
import { absent, api, check, enter, equal, eventually, expect, keys, nodes, settled } from './lib.mjs'
import { keygen, newKey, newMachines, withSshd } from './sshd.mjs'

/** Clicks a download button, and saves the file in `dir` under the name that the page gives it. */
export async function download(page, button, dir) {
  const [file] = await Promise.all([page.waitForEvent('download'), click(page, 'button', button)])
  const path = join(dir, file.suggestedFilename())
  await file.saveAs(path)
  return path
}

async function chooseFile(page, path) {
  const [chooser] = await Promise.all([page.waitForEvent('filechooser'), click(page, 'button', 'Choose a file…')])
  await chooser.setFiles(path)
}

async function sign(page, path, values = {}) {
  await chooseFile(page, path)
  await field(page, 'Public key').filter({ hasText: 'AAAA' }).waitFor()
  await fill(page, values)
  await click(page, 'button', 'Sign')
}

/** The principals that ssh-keygen finds in a certificate. */
export const principals = async (path) => /Principals:(.*)Critical/s.exec(await keygen('-L', '-f', path))[1].trim().split(/\s*\n\s*/)

/** Generates the CA, and returns its snippets. */
async function generateCa(page) {
  await click(page, 'link', 'Set up the CA')
  await page.getByRole('button', { name: 'Generate', exact: true, pressed: true }).waitFor()
  await look(page, 'ssh-ca-setup')
  await click(page, 'button', 'Generate CA')
  await fill(page, { Hosts: '[127.0.0.1]:*' })
  await look(page, 'ssh-ca')
  return { setup: await snippet(page, 'Download the key'), trust: await snippet(page, 'Add to sshd_config'), knownHosts: await snippet(page, 'Add to known_hosts') }
}

/** Creates a role for hosts, signs the host's key, and returns the line for sshd_config. */
async function signHostKey(page, { etc }) {
  await click(page, 'link', 'Create role')
  await page.getByRole('checkbox', { name: /^Allow user certificates/ }).uncheck()
  await page.getByRole('checkbox', { name: /^Allow host certificates/ }).check()
  await fill(page, { Name: 'hosts', 'Allowed domains': '*' })
  await click(page, 'button', 'Create')
  await newKey(join(etc, 'ssh_host_ed25519_key'))
  await sign(page, join(etc, 'ssh_host_ed25519_key.pub'), { Principals: '127.0.0.1' })
  await download(page, 'Download certificate', etc)
  return snippet(page, 'sshd_config')
}

/** Signs a key whose file name needs quotes, issues another, and returns the command for each. */
async function getUserKeys(page, { dotSsh }) {
  const own = join(dotSsh, "ada's key")
  await newKey(own, 'ecdsa')
  await sign(page, `${own}.pub`, { Principals: 'root,ubuntu', TTL: '10m' })
  equal(await principals(await download(page, 'Download certificate', dotSsh)), ['root', 'ubuntu'], 'principals of the file')
  await eventually(() => fact(page, 'Principals').innerText(), 'root, ubuntu', 'principals on the page')
  const lifetime = Date.parse(await fact(page, 'Expires').locator('time').getAttribute('datetime')) - Date.now()
  check(lifetime > 480_000 && lifetime <= 600_000, `the page says that it expires in ${lifetime} ms`)
  await fill(page, { Host: '127.0.0.1' })
  await look(page, 'ssh-signed')
  const signed = await snippet(page, 'Log in')

  await click(page, 'tab', 'Issue a key')
  await page.waitForURL(/tab=issue/)
  await click(page, 'button', 'Issue')
  await download(page, 'Download private key', dotSsh)
  await download(page, 'Download certificate', dotSsh)
  await fill(page, { Host: '127.0.0.1' })
  await look(page, 'ssh-issued')
  return [signed, await snippet(page, 'Log in')]
}

/** Everything is set up by clicking. The snippets, run as they are printed, let a user log in to a host that the client trusts. */
export const firstLogin = () => withMount('ssh-day', 'ssh', async () => {
  const machines = newMachines()
  const page = await enter(keys.root, '/secrets/ssh-day%2F/list/')
  const { setup, trust, knownHosts } = await generateCa(page)
  await click(page, 'tab', 'Roles')
  const hostCertificate = await signHostKey(page, machines)
  await click(page, 'link', 'ssh-day/')
  await click(page, 'link', 'Create role')
  await fill(page, { Name: 'web', 'Allowed users': 'root,ubuntu', 'Default user': 'root' })
  await absent(page.getByLabel('Allowed networks'), 'fields of the other key type')
  await look(page, 'ssh-create-role')
  await click(page, 'button', 'Create')
  const commands = await getUserKeys(page, machines)
  await withSshd(machines, { setup, config: [trust, hostCertificate], knownHosts }, async (shell) => {
    for (const command of commands) equal(await shell(`${command} whoami`), 'root\n', command)
  })
  await click(page, 'link', 'ssh-day/')
  await page.getByRole('row', { name: /web/ }).getByRole('link', { name: 'Sign my key' }).waitFor()
  await look(page, 'ssh-roles')
})

/** An imported key becomes the CA. Deleting it needs a typed confirmation. */
export const importedCa = () => withMount('ssh-import', 'ssh', async () => {
  const key = await newKey(join(newMachines().etc, 'ca'))
  const page = await enter(keys.root, '/secrets/ssh-import%2F/list/?tab=ca')
  await click(page, 'button', 'Import')
  await page.getByPlaceholder('BEGIN OPENSSH PRIVATE KEY').fill(key.private)
  await click(page, 'button', 'Import CA')
  await eventually(() => snippet(page, 'Public key of the CA'), key.public.split(' ', 2).join(' '), 'the public key')
  const sent = watchWrites(page)
  await click(page, 'button', 'Delete CA')
  const dialog = page.getByRole('alertdialog')
  await dialog.getByText('Only a snapshot or an export of the whole cluster can bring it back').waitFor()
  await expect(dialog.getByRole('button', { name: 'Delete' }), 'the button before the name is typed').toBeDisabled()
  equal(sent, [], 'requests before the name is typed')
  await confirm(page, 'Delete', 'ssh-import')
  await page.getByRole('button', { name: 'Generate CA' }).waitFor()
  check(await isGone('ssh-import/public_key'), 'the CA is still there')
})

/** A role of type otp has only its own fields, and its password passes the check that hosts make. */
export const passwords = () => withMount('ssh-otp', 'ssh', async () => {
  const page = await enter(keys.root, '/secrets/ssh-otp%2F/show/roles')
  await page.getByLabel('Key type', { exact: true }).selectOption('otp')
  await fill(page, { Name: 'once', 'Default user': 'ubuntu', 'Allowed networks': '127.0.0.0/8' })
  await absent(page.getByLabel('Default extensions', { exact: true }), 'fields of the other key type')
  await click(page, 'button', 'Create')
  await fill(page, { 'IP address': '127.0.0.1' })
  await eventually(() => page.getByRole('tab').allInnerTexts(), ['One-time password', 'Settings'], 'tabs')
  await click(page, 'button', 'Get credentials')
  await eventually(() => fact(page, 'Log in').innerText(), 'ssh ubuntu@127.0.0.1', 'the command')
  await look(page, 'ssh-password')
  await click(page, 'button', 'Show the password')
  const otp = await fact(page, 'Password').innerText()
  equal((await api('POST', 'ssh-otp/verify', { otp }, '')).data, { username: 'ubuntu', ip: '127.0.0.1', role_name: 'once' }, 'the login')
})

/** A token that may only sign gets a working form. A private key never leaves the browser. */
export const fewRights = () => withMount('ssh-few', 'ssh', async () => {
  await api('POST', 'ssh-few/config/ca', { key_type: 'ed25519' })
  await api('POST', 'ssh-few/roles/web', { key_type: 'ca', allow_user_certificates: true, allowed_users: 'ubuntu', default_user: 'ubuntu' })
  const { dotSsh } = newMachines()
  const key = await newKey(join(dotSsh, 'id_rsa'), 'rsa')
  const page = await openFromStart({ 'ssh-few/sign/web': ['update'] }, 'ssh-few/', 'web')
  await checkNoComplaint(page)
  const sent = watchWrites(page)
  const refused = (text) => page.getByRole('alert').filter({ hasText: text }).waitFor()
  for (const enterKey of [() => fill(page, { 'Public key': key.private }), () => chooseFile(page, join(dotSsh, 'id_rsa'))]) {
    await enterKey()
    await refused('This is a private key')
    await expect(field(page, 'Public key'), 'the field').toHaveValue('')
    await click(page, 'button', 'Sign')
    await fill(page, { 'Public key': key.private.split('\n').slice(2, -2).join('\n') }) // a part, which nothing marks as private
    await click(page, 'button', 'Sign')
    await refused('This is not a public key')
  }
  await fill(page, { 'Public key': key.public, Principals: key.private })
  await click(page, 'button', 'Sign')
  await refused('This is a private key')
  equal(sent, [], 'requests with a private key')

  await fill(page, { Principals: 'root' })
  await click(page, 'button', 'Sign')
  await refused('root is not a valid value')
  await fill(page, { Principals: '' })
  await click(page, 'button', 'Sign')
  equal(await principals(await download(page, 'Download certificate', dotSsh)), ['ubuntu'], 'principals')
  await settled(page)
  await eventually(async () => [await snippet(page, 'Log in'), await page.getByRole('tab').allInnerTexts()], ['ssh -i ~/.ssh/id_rsa ubuntu@HOST', ['Sign my key']], 'the command and the tabs')
  await checkNoComplaint(page)

  await click(page, 'link', 'ssh-few/')
  await page.getByRole('link', { name: /^web Sign a key/ }).waitFor()
  await look(page, 'ssh-unlisted')
  await click(page, 'tab', 'Certificate authority')
  await expect.poll(() => snippet(page, 'Public key of the CA'), 'the public key').toMatch(/^ssh-ed25519 /)
  await checkNoComplaint(page)
})

/** The download URL leads to the CA of the page's namespace. */
export const inNamespace = () => withNamespace('ssh-team', async () => {
  await api('POST', 'ssh-team/sys/mounts/ssh', { type: 'ssh' })
  const { public_key } = (await api('POST', 'ssh-team/ssh/config/ca', { key_type: 'ed25519' })).data
  const page = await enter(keys.root, '/secrets/ssh%2F/list/?namespace=ssh-team&tab=ca')
  const url = (await snippet(page, 'Download the key')).split(' ').at(-1)
  equal(url, `${nodes[0]}/v1/ssh-team/ssh/public_key`, 'the URL')
  equal(await (await fetch(url)).text(), public_key, 'the key at the URL')
})
