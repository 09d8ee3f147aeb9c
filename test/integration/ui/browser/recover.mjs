// Secrets, folders, policies and roles come back from a snapshot, and nothing else changes.
import { auto, planFor, watchStatus, wideAndNarrow } from './backup.mjs'
import { confirm } from './confirmations.mjs'
import { absent, api, both, check, enter, equal, eventually, expect, keys, lacksSecret, nodes, setting, settled, tokenWith, until } from './lib.mjs'

export const load = 'sys/storage/raft/snapshot-load'
export const put = (path, password) => api('POST', `secret/data/${path}`, { data: { password } })
export const live = (path) => api('GET', `secret/data/${path}`).then((r) => r.data.data.password, (e) => { if (!e.message.includes(': 404')) throw e })
export const banner = (page) => page.getByRole('region', { name: 'Loaded snapshot' })
export const click = (page, role, name) => page.getByRole(role, { name, exact: true }).click()
const go = (page, mount, rest) => page.goto(`${nodes[0]}/ui/recover/${encodeURIComponent(mount)}/${rest}`)
export const loaded = () => api('GET', `${load}?list=true`).then((r) => r.data.keys, (e) => { check(e.message.includes(': 404'), e.message); return [] })
export const keepLoaded = (page) => page.getByLabel('Keep the snapshot loaded')
export const takeSnapshot = async () => Buffer.from(await (await fetch(`${nodes[0]}/v1/sys/storage/raft/snapshot`, { headers: { 'X-Vault-Token': keys.root } })).arrayBuffer())

/** Loads a snapshot as someone else would, and returns its ID. */
export async function loadByApi(body) {
  const response = await fetch(`${nodes[0]}/v1/${load}`, { method: 'POST', headers: { 'X-Vault-Token': keys.root }, body })
  return (await response.json()).data.snapshot_id
}

export async function unloadAll() {
  for (const id of await api('GET', `${load}?list=true`).then((r) => r.data.keys, () => [])) await api('DELETE', `${load}/${id}`)
}

/** A destroyed secret's page leads to a snapshot in the bucket, and from there to its value. */
export async function destroyed() {
  await put('lost/db', 'the-lost-password')
  await api('POST', `${auto}/config/rescue`, planFor(setting.buckets.good, 'rescue'))
  try {
    await until('a snapshot is in the bucket', async () => (await api('GET', `${auto}/status/rescue`)).data.last_snapshot_url)
    // A schedule that replaces a deleted one takes a second snapshot, so use the oldest.
    const { created } = (await api('GET', `${auto}/snapshots/rescue`)).data.snapshots.at(-1)
    const page = await enter(keys.root, '/secrets/secret%2F/show/lost/db')
    await click(page, 'button', 'More about this secret')
    await click(page, 'menuitem', 'Destroy this version…')
    await confirm(page, 'Destroy')
    await click(page, 'link', 'Recover it from a snapshot')
    const loadIt = page.getByRole('button', { name: /^Load the snapshot of/ }).last()
    await loadIt.waitFor()
    await wideAndNarrow(page, 'recover-choose')
    await loadIt.click()
    await page.getByRole('heading', { name: 'db in the snapshot' }).waitFor()
    const shown = await banner(page).locator('time').first().getAttribute('datetime')
    check(Math.abs(Date.parse(shown) - Date.parse(created)) < 1000, `the banner says ${shown}, the listing ${created}`)
    await page.getByRole('button', { name: 'Show password' }).waitFor()
    await lacksSecret(page, 'the-lost-password', 'the value is shown before it was asked for')
    await wideAndNarrow(page, 'recover-secret')
    await click(page, 'button', 'Show password')
    await page.getByText('the-lost-password').waitFor()

    await click(page, 'button', 'Recover this secret…')
    await confirm(page, 'Cancel')
    equal(await live('lost/db'), undefined, 'the secret after Cancel')
    await click(page, 'button', 'Recover this secret…')
    await page.getByRole('alertdialog').getByText('is saved as version 2').waitFor()
    await keepLoaded(page).check()
    await confirm(page, 'Recover')
    await page.getByText('Recovered as version 2.').waitFor()
    equal(await live('lost/db'), 'the-lost-password', 'the recovered secret')
    await click(page, 'button', 'Recover this secret…')
    await page.getByText('already the same').waitFor()

    await put('lost/db', 'a-newer-password')
    await click(page, 'button', 'Recover this secret…')
    await page.getByRole('region', { name: 'Differences' }).waitFor()
    await lacksSecret(page, 'a-newer-password', 'the live value is shown before it was asked for')
    await wideAndNarrow(page, 'recover-confirm')
    await put('lost/db', 'written-meanwhile')
    await confirm(page, 'Recover')
    await page.getByRole('alert').filter({ hasText: 'changed the live secret before you confirmed' }).waitFor()
    equal(await live('lost/db'), 'written-meanwhile', 'a value that the confirmation did not show')

    await click(page, 'button', 'Unload…')
    await confirm(page, 'Unload')
    await page.getByRole('heading', { name: 'No snapshot is loaded' }).waitFor()
  } finally {
    await unloadAll()
    await api('DELETE', `${auto}/config/rescue`)
  }
}

const markup = '<img src=x onerror=alert(1)> 50%?#'

/** From an uploaded file: a folder, a KV 1 secret, a policy, a role, a secret in a namespace, and a token with few rights. */
export async function uploaded() {
  const names = ['gone', 'changed', 'strict', 'void', `deep/${encodeURIComponent(markup)}`]
  for (const name of names) await put(`shop/${name}`, 'old')
  await api('POST', 'secret/metadata/shop/strict', { cas_required: true })
  await api('POST', 'secret/destroy/shop/void', { versions: [1] })
  const setUp = { 'sys/mounts/flat': { type: 'kv' }, 'sys/auth/robots': { type: 'approle' }, 'sys/namespaces/branch': {}, 'branch/sys/mounts/flat': { type: 'kv' } }
  const records = { 'flat/one': { a: 'old' }, 'sys/policies/acl/lost': { policy: 'path "lost" { capabilities = ["read"] }' }, 'auth/robots/role/lost': { token_ttl: 77 }, 'branch/flat/one': { a: 'branch' } }
  for (const [path, body] of Object.entries({ ...setUp, ...records })) await api('POST', path, body)
  const buffer = await takeSnapshot()
  for (const name of ['gone', names[4]]) await api('DELETE', `secret/metadata/shop/${name}`)
  await api('DELETE', 'secret/data/shop/strict')
  await put('shop/changed', 'new')
  for (const path of Object.keys(records)) await api('DELETE', path)
  await api('POST', 'flat/one', { a: 'new' })
  try {
    const page = await enter(keys.root)
    await page.getByRole('link', { name: 'Recover', exact: true }).waitFor()
    await page.keyboard.type('gr')
    for (const content of [buffer.subarray(0, 500), buffer]) {
      await page.getByLabel('Snapshot file').setInputFiles({ name: 'a.snap', mimeType: 'application/gzip', buffer: content })
      await click(page, 'button', 'Load the file')
      await (content === buffer ? banner(page) : page.getByRole('alert').first()).waitFor()
    }
    await page.getByRole('link', { name: 'auth/robots/role/' }).waitFor()
    await wideAndNarrow(page, 'recover-loaded')
    await folder(page, names)
    await unloadAll()
    await loadByApi(buffer) // someone else's snapshot survives recoveries, page loads and a closed tab
    await others(page)
    await inNamespace(page)
    await page.close()
    await fewRights()
  } finally {
    await unloadAll()
    for (const path of ['sys/mounts/flat', 'sys/auth/robots', 'sys/namespaces/branch', 'sys/policies/acl/lost']) await api('DELETE', path)
  }
}

async function folder(page, names) {
  await click(page, 'link', 'secret/')
  await page.getByRole('searchbox').fill('shop')
  await expect(page.locator('.keys a'), 'the names are filtered').toHaveCount(1)
  await page.keyboard.press('Enter')
  await page.getByRole('heading', { name: 'shop/ in the snapshot' }).waitFor()
  await click(page, 'button', 'Recover this folder…')
  const dialog = page.getByRole('alertdialog', { name: 'Recover 3 secrets in secret/shop/?' })
  await dialog.waitFor()
  await eventually(() => dialog.getByRole('listitem').allInnerTexts(), [`shop/deep/${markup}`, 'shop/gone', 'shop/strict'], 'what would be recovered')
  equal(await live('shop/gone'), undefined, 'a secret before the confirmation')
  await both(page, 'recover-folder-confirm')
  await keepLoaded(page).check()
  await confirm(page, 'Recover')
  await page.getByText('Recovered 3 secrets.').waitFor()
  await wideAndNarrow(page, 'recover-folder')
  equal(await Promise.all(names.map((name) => live(`shop/${name}`))), ['old', 'new', 'old', undefined, 'old'], 'the folder')
  await click(page, 'link', 'deep/')
  await click(page, 'link', markup)
  await page.getByRole('heading', { name: `${markup} in the snapshot` }).waitFor()
  await page.getByRole('button', { name: 'Show password' }).waitFor()
}

async function recoverOne(page, kind, effect) {
  await click(page, 'button', `Recover this ${kind}…`)
  await page.getByRole('alertdialog').getByText(effect).waitFor()
  await confirm(page, 'Recover')
  await page.getByText(/^Recovered/).waitFor()
}

async function others(page) {
  await go(page, 'flat/', 'show/one')
  await click(page, 'button', 'Recover this secret…')
  await page.getByRole('alertdialog').waitFor()
  await api('POST', 'flat/one', { a: 'written-meanwhile' })
  await confirm(page, 'Recover')
  await page.getByRole('alert').filter({ hasText: 'changed the live secret before you confirmed' }).waitFor()
  equal((await api('GET', 'flat/one')).data, { a: 'written-meanwhile' }, 'a KV 1 value that the confirmation did not show')
  await recoverOne(page, 'secret', 'The live content is lost')
  equal((await api('GET', 'flat/one')).data, { a: 'old' }, 'the KV 1 secret')
  for (const [kind, mount, want] of [['policy', 'sys/policies/acl/', 'path \\"lost\\"'], ['role', 'auth/robots/role/', '"token_ttl":77']]) {
    await click(page, 'link', 'Snapshot')
    await click(page, 'link', mount)
    await page.getByRole('searchbox').fill('lost')
    await click(page, 'link', 'lost')
    await recoverOne(page, kind, 'does not exist now')
    check(JSON.stringify((await api('GET', `${mount}lost`)).data).includes(want), `the ${kind} lacks ${want}`)
    await both(page, `recover-${kind}`)
  }
}

async function inNamespace(page) {
  await page.getByRole('button', { name: /^Namespace/ }).click()
  await click(page, 'menuitem', 'branch')
  await page.getByRole('button', { name: 'Namespace branch' }).waitFor()
  await go(page, 'flat/', 'show/one?namespace=branch')
  await recoverOne(page, 'secret', 'does not exist now')
  equal((await api('GET', 'branch/flat/one')).data, { a: 'branch' }, 'the secret in the namespace')
  const missing = watchStatus(page, 404)
  await click(page, 'link', 'Strongroom')
  await page.getByRole('heading', { name: 'Start', level: 1 }).waitFor()
  await page.goto(`${nodes[0]}/ui/cluster/snapshots?namespace=branch`)
  await page.getByText('This page is in the root namespace').waitFor()
  await settled(page)
  equal(missing.filter((path) => path.includes('snapshot')), [], 'snapshot routes that were asked in a namespace')
}

async function fewRights() {
  await api('DELETE', 'secret/metadata/shop/gone')
  const page = await enter(await tokenWith({ [load]: ['list'], [`${load}/*`]: ['read'], 'secret/data/shop/gone': ['read', 'recover'], 'secret/data/shop/changed': ['read'] }, 'rescuer'))
  const forbidden = watchStatus(page, 403)
  await go(page, 'secret/', 'show/shop/changed')
  await page.getByText('is not allowed to read this in a snapshot').waitFor()
  await click(page, 'link', 'shop')
  await page.getByText('is not allowed to list this in a snapshot').waitFor()
  await page.getByLabel('Path of the secret').fill('shop/gone')
  await page.keyboard.press('Enter')
  await recoverOne(page, 'secret', 'with its versions and metadata')
  equal(await live('shop/gone'), 'old', 'the secret')
  await absent(page.getByRole('button', { name: 'Unload…' }), 'buttons to unload')
  equal(forbidden, [], 'refused requests')
}
