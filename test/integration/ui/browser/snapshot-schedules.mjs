// Steps that need a schedule with snapshots: a secret's changes, interrupted actions, and the schedule's badge.
import { mkdtempSync, rmSync, truncateSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { auto, watchStatus, wideAndNarrow } from './backup.mjs'
import { confirm } from './confirmations.mjs'
import { field } from './form-fixtures.mjs'
import { absent, api, enter, equal, eventually, expect, keys, lacksSecret, nodes, tokenWith, until } from './lib.mjs'
import { banner, click, live, load, loaded, put, unloadAll } from './recover.mjs'

const take = async () => (await api('POST', `${auto}/run/hourly`)).data.url
const loadSnapshot = async (url) => (await api('POST', `${auto}/snapshot-load/hourly`, { url })).data.snapshot_id
const rows = (page) => page.getByRole('region', { name: 'Changes of the secret' }).locator('tbody tr')
const summary = (page) => rows(page).evaluateAll((all) => all.map(({ cells }) => `${cells[1].textContent.trim()}: ${cells[2].textContent}`.replace(/^(not checked).*/, '$1')))

/** Wraps a step in a local schedule that has taken its first snapshot. */
const withSchedule = (step) => async () => {
  const dir = mkdtempSync(join(tmpdir(), 'snapshots-'))
  await api('POST', `${auto}/config/hourly`, { storage_type: 'local', path_prefix: dir, interval: '1h', retain: 50 })
  try {
    await until('the first snapshot', async () => (await api('GET', `${auto}/status/hourly`)).data.last_snapshot_url)
    await step()
  } finally {
    await unloadAll()
    await api('DELETE', `${auto}/config/hourly`)
    rmSync(dir, { recursive: true })
  }
}

async function scan(page, button = 'Find changes…') {
  await click(page, 'button', button)
  await confirm(page, 'Check')
}

/** Runs `action` before the nth matching request reaches the server. If it returns a status, the request fails with that. */
async function before(page, pattern, n, action) {
  await page.unrouteAll()
  await page.route(pattern, async (route) => {
    const status = --n === 0 && await action()
    await (status ? route.fulfill({ status, json: { errors: ['no active node'] } }) : route.continue())
  })
}

export const changes = withSchedule(async () => {
  await api('POST', 'sys/mounts/unversioned', { type: 'kv' })
  const first = { password: 'the-first-password' }, second = { password: 'the-second-password', '<b>user</b>': 'app' }
  const urls = []
  for (const data of [first, undefined, second, first]) {
    if (data) await Promise.all([api('POST', 'secret/data/billing/db', { data }), api('POST', 'unversioned/db', data)])
    urls.push(await take())
  }
  await api('DELETE', 'secret/metadata/billing/db')
  await take()
  const page = await enter(keys.root, '/recover?schedule=hourly', { node: nodes[1] })
  const search = async (path) => {
    await field(page, 'Secret to recover').fill(path)
    await click(page, 'button', 'Choose')
    await page.getByRole('status').getByText(path).waitFor()
    await scan(page)
  }
  const [added, removed] = ['Added', 'Removed'].map((verb) => `Changed password. ${verb} <b>user</b>`)
  const absent = 'Does not exist: Earlier state unknown'
  await search('unversioned/db')
  await eventually(() => summary(page), [`1 key same as live: ${removed}`, `2 keys: ${added}`, '1 key same as live: Created', absent], 'KV 1')
  await api('DELETE', 'sys/mounts/unversioned')
  await search('secret/billing/db')
  await eventually(() => summary(page), ['Does not exist: Removed permanently', `Version 3: ${removed}`, `Version 2: ${added}`, 'Version 1: Created', absent], 'KV 2')
  await rows(page).nth(3).getByText('Same in 2 snapshots').waitFor()
  equal(await loaded(), [], 'loaded snapshots after the scan')
  await wideAndNarrow(page, 'recover-changes')
  await rows(page).nth(2).getByRole('button', { name: /^View/ }).click()
  await page.getByRole('button', { name: 'Show password' }).waitFor()
  for (const { password } of [first, second]) await lacksSecret(page, password, 'a value is shown before it was asked for')
  await wideAndNarrow(page, 'recover-changes-view')
  await click(page, 'button', 'Show password')
  await page.getByText(second.password).waitFor()
  await click(page, 'button', 'Close')
  await rows(page).nth(2).getByRole('button', { name: /^Load/ }).click()
  await click(page, 'button', 'Recover this secret…')
  await confirm(page, 'Recover')
  await eventually(() => live('billing/db'), second.password, 'the recovered secret')
  await eventually(loaded, [], 'loaded snapshots after the recovery')

  truncateSync(fileURLToPath(urls[2]), 500)
  await page.goto(`${nodes[1]}/ui/recover?schedule=hourly`)
  await search('secret/billing/db')
  await page.getByText('Checked 5 of 6 snapshots').waitFor()
  await eventually(async () => (await summary(page)).slice(1, 4), ['Version 3: Earlier state unknown', 'not checked', 'Version 1: Created'], 'around a damaged snapshot')
  await expect(page.getByRole('region', { name: 'Snapshots of hourly' }).getByRole('button'), 'snapshots that can still be loaded').toHaveCount(6)

  await api('POST', 'secret/destroy/billing/db', { versions: [1] })
  await take()
  await page.goto(`${nodes[1]}/ui/recover?schedule=hourly&mount=secret%2F&path=billing/db&version=1`)
  await scan(page)
  await eventually(async () => (await summary(page))[0], 'Version 1 destroyed: Destroyed', 'an older version')
  await rows(page).nth(2).getByRole('button', { name: /^Load/ }).click()
  await expect(page.getByLabel('Version in the snapshot'), 'the version to recover').toHaveValue('1')
  await api('DELETE', 'secret/metadata/billing/db')
  const { url } = (await api('GET', `${load}/${(await loaded())[0]}`)).data
  await unloadAll()
  await loadSnapshot(url) // the tab's own snapshot would not survive a page load
  await page.goto(page.url().replace('version=1', 'version=9'))
  await page.getByText('Version 9 is not in the snapshot').waitFor()
  await expect(page.getByRole('link', { name: 'load one from another time' }), 'the link keeps the version').toHaveAttribute('href', /version=9/)
  await page.goto(page.url().replace('version=9', 'version=3'))
  await page.getByLabel('Version in the snapshot').waitFor()
  await click(page, 'button', 'Recover this secret…')
  await confirm(page, 'Recover')
  await page.getByRole('link', { name: 'Open the live secret' }).waitFor()
  equal(Object.keys((await api('GET', 'secret/metadata/billing/db')).data.versions), ['1', '2', '3'], 'the versions that return with the newest')
})

export const interruptedScan = withSchedule(async () => {
  await api('POST', 'sys/namespaces/annex', {})
  await api('POST', 'annex/sys/mounts/kv', { type: 'kv' })
  await api('POST', 'annex/kv/db', { password: 'old' })
  const url = await take()
  const page = await enter(keys.root, '/recover?schedule=hourly&mount=kv%2F&path=db&namespace=annex')
  const loading = /snapshot-auto\/snapshot-load/
  await before(page, loading, 2, () => click(page, 'button', 'Stop'))
  await scan(page)
  await page.getByRole('button', { name: 'Check older snapshots…' }).waitFor()
  await eventually(() => summary(page), ['1 key same as live: Earlier state unknown'], 'the result after Stop')
  equal(await loaded(), [], 'loaded snapshots after Stop')
  await wideAndNarrow(page, 'recover-changes-stopped')

  let theirs
  await before(page, loading, 1, async () => { theirs = await loadSnapshot(url) })
  await scan(page, 'Check older snapshots…')
  await banner(page).waitFor()
  equal(await loaded(), [theirs], 'the snapshot that someone else loaded')
  await click(page, 'button', 'Unload…')
  await confirm(page, 'Unload')
  await banner(page).waitFor({ state: 'detached' })

  await before(page, loading, 1, async () => {
    await page.getByRole('button', { name: /^Namespace/ }).click()
    await page.getByRole('menuitem').first().click()
    await page.getByRole('button', { name: 'Stop' }).waitFor({ state: 'detached' })
  })
  await Promise.all([page.waitForResponse((r) => r.request().method() === 'DELETE'), scan(page, 'Check older snapshots…')])
  equal(await loaded(), [], 'loaded snapshots after a switch of namespace')
  await page.close()
  await api('DELETE', 'sys/namespaces/annex')

  const token = await tokenWith({ [load]: ['list'], [`${load}/*`]: ['read'], [`${auto}/*`]: ['list', 'read', 'update', 'sudo'], 'secret/*': ['read', 'recover'] }, 'rescuer')
  const limited = await enter(token, '/recover?schedule=hourly&mount=secret%2F&path=db')
  const forbidden = watchStatus(limited, 403)
  await limited.getByText('Finding changes requires').waitFor()
  await absent(limited.getByRole('button', { name: 'Find changes…' }), 'offers to a token that cannot unload')
  equal(forbidden, [], 'refused requests')
})

export const interruptedFolder = withSchedule(async () => {
  const paths = [...'abcde'].map((name) => `partial/${name}`)
  for (const path of paths) await put(path, 'old')
  await loadSnapshot(await take())
  for (const path of paths) await api('DELETE', `secret/metadata/${path}`)
  const page = await enter(keys.root, '/recover/secret%2F/list/partial/', { ahead: 0 })
  const lists = () => Promise.all(['Recovered secrets', 'Secrets not attempted'].map((name) => page.getByRole('list', { name }).getByRole('listitem').allInnerTexts()))
  const interrupt = async (n, action) => {
    await click(page, 'button', 'Recover this folder…')
    await page.getByRole('alertdialog').waitFor()
    await before(page, /recover_snapshot_id/, n, action)
    await confirm(page, 'Recover')
  }
  await interrupt(2, () => 503)
  await eventually(lists, [[paths[0]], paths.slice(2)], 'after an error')
  await page.getByText('The request for partial/b failed').waitFor()
  await wideAndNarrow(page, 'recover-folder-failed')
  await click(page, 'button', 'Recover this folder…')
  await confirm(page, 'Cancel')
  await eventually(lists, [[paths[0]], paths.slice(2)], 'after a cancelled retry')
  await interrupt(1, async () => {
    await click(page, 'link', 'Policies')
    await confirm(page, 'Cancel')
    await click(page, 'button', 'Stop')
  })
  await eventually(lists, [[paths[1]], paths.slice(2)], 'after Stop')
  await interrupt(2, unloadAll)
  await page.getByText('The snapshot was unloaded').waitFor()
  await page.clock.fastForward(10_000)
  await page.getByRole('heading', { name: 'No snapshot is loaded' }).waitFor()
  await eventually(lists, [[paths[2]], paths.slice(3)], 'after the snapshot was unloaded')
  equal(await Promise.all(paths.map(live)), ['old', 'old', 'old', undefined, undefined], 'the folder')
})

/** A real schedule takes over a minute to become overdue, so this step edits the response. TestScheduleStatusOverdue tests the server. */
export const badges = withSchedule(async () => {
  const page = await enter(keys.root, '/cluster/snapshots')
  const badge = () => page.getByRole('region', { name: 'Schedule hourly' }).locator('.badge').innerText()
  await eventually(badge, 'on schedule', 'the badge')
  await click(page, 'button', 'Edit hourly')
  await page.locator('[data-field="path_prefix"] input').fill('relative')
  await click(page, 'button', 'Save')
  await page.locator('[data-field="path_prefix"]').getByText('absolute path of a directory.').waitFor()
  await click(page, 'button', 'Cancel')
  const real = await api('GET', `${auto}/status/hourly`)
  const edited = (fields) => ({ json: { ...real, data: { ...real.data, ...fields } } })
  for (const [want, response] of Object.entries({
    overdue: edited({ overdue: true }),
    'needs attention': edited({ last_snapshot_error: 'another cluster writes to this bucket' }),
    'status unknown': { status: 403, json: { errors: ['permission denied'] } },
  })) {
    await page.route(/snapshot-auto\/status/, (route) => route.fulfill(response))
    await page.reload()
    await eventually(badge, want, 'the badge')
  }
})
