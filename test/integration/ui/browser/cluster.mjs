// The cluster page: nodes, snapshots, the seal, CORS and licences.
import { readFileSync } from 'node:fs'
import { api, both, check, enter, equal, expect, keys, nodes, open, setting, until, vault } from './lib.mjs'
import { decrypt } from './setup-variants.mjs'

/** The members, one of them sealed; leadership goes to another and the page follows. */
export async function nodesAndMetrics() {
  const leader = (await api('GET', 'sys/leader')).leader_address
  const standby = nodes.findLast((n) => n !== leader)
  const page = await enter(keys.root, '/cluster?tab=nodes', { node: leader })
  const rows = page.getByRole('region', { name: 'Nodes' }).locator('tbody tr')
  await expect(rows, 'all members are there').toHaveCount(3)
  await expect(rows.filter({ hasText: 'leader' }), 'one of them leads').toHaveCount(1)
  await expect(rows.filter({ hasText: 'standby', hasNotText: 'unhealthy' }), 'the others are healthy standbys').toHaveCount(2)
  await both(page, 'cluster')
  await api('PUT', 'sys/seal', {}, keys.root, standby)
  await rows.filter({ hasText: 'sealed' }).waitFor({ timeout: 30_000 })
  await both(page, 'cluster-sealed')
  const { t } = await (await fetch(`${standby}/v1/sys/seal-status`)).json()
  for (const key of keys.shares.slice(0, t)) await api('PUT', 'sys/unseal', { key }, '', standby)
  await until('it serves again', async () => await rows.filter({ hasText: 'standby' }).count() === 2, 60_000)
  await api('POST', 'auth/token/create', { policies: ['default'], ttl: '1h' }) // a lease to count
  await page.getByRole('button', { name: 'Step down…' }).click()
  await page.getByRole('alertdialog').getByRole('button', { name: 'Step down' }).click()
  await until('another leads', async () => { const now = await api('GET', 'sys/leader').catch(() => ({})); return now.leader_address && now.leader_address !== leader }, 30_000)
  await page.getByRole('alertdialog').waitFor({ state: 'hidden' })
  await expect(rows.filter({ hasText: 'standby', hasNotText: 'unhealthy' }), 'healthy standbys after the step-down').toHaveCount(2)
  await page.getByRole('tab', { name: 'Metrics' }).click()
  await page.getByText('Requests by mount').first().waitFor()
  await page.getByRole('region', { name: 'Requests by mount' }).getByText('auth/token/', { exact: true }).waitFor() // as it is mounted, not as metrics spell it
  const now = await enter(keys.root, '/cluster', { node: (await api('GET', 'sys/leader')).leader_address }) // who leads counts leases
  await now.getByRole('tab', { name: 'Metrics' }).click()
  await now.getByRole('region', { name: 'Leases by mount' }).locator('tbody tr').filter({ hasText: 'auth/token/' }).waitFor()
  await both(now, 'metrics')
  await page.getByRole('tab', { name: 'Version' }).click()
  await page.getByText('Version history').waitFor()
  await both(page, 'version')
}

/** A snapshot is downloaded, something is written, and the snapshot restored: it is gone. */
export async function snapshots() {
  const page = await enter(keys.root, '/cluster')
  await page.getByRole('tab', { name: 'Snapshots' }).click()
  const download = page.waitForEvent('download')
  await page.getByRole('button', { name: 'Take a snapshot' }).click()
  const file = await (await download).path()
  check(readFileSync(file).length > 1000, 'the snapshot is empty')
  await page.getByRole('button', { name: 'Add a local schedule' }).click()
  const dialog = page.getByRole('dialog')
  await dialog.getByLabel('Name', { exact: true }).fill('daily')
  await dialog.getByLabel('Path prefix').fill(process.env.HOME + '/daily')
  await dialog.getByRole('button', { name: 'Save' }).click()
  await page.getByRole('button', { name: 'Delete daily' }).waitFor()
  equal((await api('GET', 'sys/storage/raft/snapshot-auto/config/daily')).data.interval, 86400, 'the schedule')
  await both(page, 'snapshots')
  await page.getByRole('button', { name: 'Delete daily' }).click()
  await page.getByRole('alertdialog').getByRole('button', { name: 'Delete' }).click()
  await page.getByText('No scheduled snapshots').waitFor()
  await vault('kv', 'put', 'secret/after-the-snapshot', 'a=b')
  await page.getByLabel('Snapshot file').setInputFiles(file)
  await page.getByRole('button', { name: 'Restore…' }).click()
  await page.getByLabel('Type restore to confirm').fill('restore')
  await page.getByRole('alertdialog').getByRole('button', { name: 'Restore' }).click()
  await page.getByText('Restored.').waitFor()
  await until('what was written since is gone', () => api('GET', 'secret/data/after-the-snapshot').then(() => false, (e) => e.message.includes('404')))
}

/** New unseal keys, a root token by shares, a new encryption key. */
export async function seal(note) {
  const { t } = await (await fetch(`${nodes[0]}/v1/sys/seal-status`)).json()
  const page = await enter(keys.root, '/cluster')
  // The tab is chosen while it is the first, before the page knows which others its reader may see. It stays.
  let tell
  const told = new Promise((done) => { tell = done })
  await page.route('**/v1/sys/capabilities-self', async (route) => { await told; await route.continue() })
  await page.reload()
  await page.getByRole('tab', { name: 'Seal' }).click()
  tell()
  await page.getByRole('tab', { name: 'Nodes' }).waitFor()
  await page.getByRole('button', { name: 'Rotate…' }).click()
  const { term } = (await api('GET', 'sys/key-status')).data
  await page.getByRole('alertdialog').getByRole('button', { name: 'Rotate' }).click()
  await until('the encryption key is new', async () => (await api('GET', 'sys/key-status')).data.term === term + 1)
  const share = async (title, value) => {
    const form = page.getByRole('form', { name: `Share for ${title}` })
    await form.getByRole('textbox', { name: 'Key share' }).fill(value)
    await form.getByRole('button', { name: 'Enter share' }).click()
  }
  const card = (title) => page.locator('section').filter({ has: page.getByRole('heading', { name: title }) })

  const root = card('A new root token')
  await root.getByText('Start', { exact: true }).first().click()
  await root.getByRole('button', { name: 'Start' }).click()
  for (const [i, key] of keys.shares.slice(0, t).entries()) {
    await root.getByText(`${i} of ${t}`).waitFor()
    await share('A new root token', key)
  }
  const made = page.getByRole('dialog', { name: 'A root token' })
  await made.getByRole('button', { name: 'Show Root token' }).click()
  const token = await made.locator('code').innerText()
  equal((await api('GET', 'auth/token/lookup-self', undefined, token)).data.policies, ['root'], 'the token')
  await api('POST', 'auth/token/revoke-self', {}, token)
  await made.getByRole('button', { name: 'Saved' }).click()

  // Someone else begins new keys, and is seen doing so; here it is cancelled.
  const rekey = card('New unseal keys')
  const other = await api('PUT', 'sys/rekey/init', { secret_shares: 7, secret_threshold: 4 })
  await rekey.getByText('7 shares, threshold 4').waitFor()
  await rekey.getByText(other.nonce).waitFor()
  await api('PUT', 'sys/rekey/update', { key: keys.shares[0], nonce: other.nonce })
  await rekey.getByText(`1 of ${t}`).waitFor()
  await rekey.getByRole('button', { name: 'Cancel operation…' }).click()
  await page.getByRole('alertdialog').getByRole('button', { name: 'Cancel operation' }).click()
  await until('it is cancelled', async () => !(await api('GET', 'sys/rekey/init')).started)

  // New keys for owners, who prove that they have them before they count.
  const { n } = await (await fetch(`${nodes[0]}/v1/sys/seal-status`)).json()
  await rekey.getByText('Start', { exact: true }).first().click()
  await rekey.getByText('Encrypt each share').click()
  for (let i = 1; i <= n; i++) await rekey.getByLabel(`Public key of owner ${i}`).fill(setting.owners.keys[i - 1])
  await both(page, 'rekey-pgp')
  await rekey.getByRole('button', { name: 'Start' }).click()
  for (const [i, key] of keys.shares.slice(0, t).entries()) {
    await rekey.getByText(`${i} of ${t}`).waitFor()
    if (i === 1) await both(page, 'rekey')
    await share('New unseal keys', key)
  }
  const dialog = page.getByRole('dialog', { name: 'Save these now' })
  await dialog.getByText('The old shares stay valid until the new shares are verified').waitFor()
  await both(page, 'rekey-done')
  const fresh = []
  for (let i = 1; i <= n; i++) {
    await dialog.getByRole('button', { name: `Copy Unseal key share ${i}` }).click()
    fresh.push(await decrypt(i - 1, await page.evaluate(() => navigator.clipboard.readText())))
  }
  equal(new Set([...fresh, ...keys.shares]).size, n + keys.shares.length, 'shares that differ')
  await dialog.getByRole('button', { name: 'Saved' }).click()
  await rekey.getByText('the old shares stay valid until the new ones are verified').waitFor()
  check((await api('GET', 'sys/rekey/init')).started, 'the new keys count before they are proven')
  const prove = async (value) => {
    await rekey.getByLabel('New key share', { exact: true }).fill(value)
    await rekey.getByRole('button', { name: 'Enter share' }).click()
  }
  await prove(fresh[0])
  await rekey.getByText(`1 of ${t}`).waitFor()
  await both(page, 'rekey-proof')
  await rekey.getByRole('button', { name: 'Restart verification…' }).click()
  await page.getByRole('alertdialog').getByRole('button', { name: 'Restart' }).click()
  for (const [i, key] of fresh.slice(0, t).entries()) {
    await rekey.getByText(`${i} of ${t}`).waitFor()
    await prove(key)
  }
  await page.getByText('The new shares are active').waitFor()
  check(!(await api('GET', 'sys/rekey/init')).started, 'it is not over')
  keys.shares.splice(0, keys.shares.length, ...fresh)
  note(`${fresh.length} new shares, proven`)

  // Without verification, new shares take effect only after Saved.
  const valid = async (shares) => (await api('PUT', 'sys/generate-root/check', { keys: shares.slice(0, t) })).valid
  await until('the rekey is over', async () => !(await api('GET', 'sys/rekey/init')).started)
  await api('PUT', 'sys/rekey/init', { secret_shares: n, secret_threshold: t })
  await rekey.getByLabel('Key share', { exact: true }).waitFor()
  for (const [i, key] of fresh.slice(0, t).entries()) {
    await rekey.getByText(`${i} of ${t}`).waitFor()
    await share('New unseal keys', key)
  }
  await dialog.getByText('only when you click Saved').waitFor()
  const saved = []
  for (let i = 1; i <= n; i++) {
    await dialog.getByRole('button', { name: `Copy Unseal key share ${i}` }).click()
    saved.push(await page.evaluate(() => navigator.clipboard.readText()))
  }
  check(await valid(fresh), 'the old shares stopped working before the new ones were saved')
  await dialog.getByRole('button', { name: 'Saved' }).click()
  await until('the saved shares are valid', () => valid(saved))
  keys.shares.splice(0, keys.shares.length, ...saved)
}

/** Pages of another origin are let in, and no longer; a header is sent with the UI's pages. */
export async function corsAndHeaders() {
  const page = await enter(keys.root, '/cluster')
  await page.getByRole('tab', { name: 'CORS' }).click()
  await page.getByLabel('Allowed origins').fill('https://console.example.com')
  await page.getByRole('button', { name: 'Save' }).click()
  await page.getByText('allowed').first().waitFor()
  const asked = () => fetch(`${nodes[0]}/v1/sys/health`, { headers: { Origin: 'https://console.example.com' } })
  await until('they are let in', async () => (await asked()).headers.get('access-control-allow-origin') === 'https://console.example.com')
  await page.getByRole('button', { name: 'Add a header' }).click()
  await page.getByRole('dialog').getByRole('textbox', { name: 'Header' }).fill('X-Of-Ours')
  await page.getByRole('dialog').getByLabel('Values').fill('yes')
  await both(page, 'ui-header')
  await page.getByRole('dialog').getByRole('button', { name: 'Add' }).click()
  await page.getByRole('button', { name: 'Remove X-Of-Ours' }).waitFor()
  await until('the header is sent', async () => (await fetch(nodes[0] + '/ui/')).headers.get('x-of-ours') === 'yes') // a standby hears of it a moment later
  await both(page, 'browsers')
  await page.getByRole('button', { name: 'Remove X-Of-Ours' }).click()
  await page.getByRole('alertdialog').getByRole('button', { name: 'Remove' }).click()
  await page.getByText('No custom headers').waitFor()
  await page.getByRole('button', { name: 'Disable…' }).click()
  await page.getByRole('alertdialog').getByRole('button', { name: 'Disable' }).click()
  await until('they are not', async () => !(await asked()).headers.get('access-control-allow-origin'))
}

/** Everything that was made elsewhere is listed with its licence: by what the linker and the lock file say, not by a list of ours. */
export async function licences(note) {
  const parts = await (await fetch(`${nodes[0]}/ui/licences.json`)).json()
  equal(parts.filter((p) => !p.licence).map((p) => p.name), [], 'parts without a licence')
  const server = Object.fromEntries(parts.filter((p) => !p.page).map((p) => [p.name, p.version]))
  equal(server, setting.modules, 'modules of the server')
  const here = (name) => JSON.parse(readFileSync(new URL(`../../../../ui/${name}`, import.meta.url), 'utf8'))
  const locked = here('package-lock.json').packages
  const page = new Map(parts.filter((p) => p.page).map((p) => [p.name, p]))
  equal(Object.keys(here('package.json').dependencies).filter((name) => !page.has(name)), [], 'dependencies that are not listed')
  for (const { name, version, licence } of page.values()) {
    const is = Object.entries(locked).filter(([at]) => at.endsWith('node_modules/' + name)).map(([, p]) => `${p.version} ${p.license}`)
    check(is.includes(`${version} ${licence}`), `${name} is listed as ${version} ${licence}, and locked as ${is}`)
  }
  const shown = await enter(keys.root, '/cluster')
  await shown.getByRole('tab', { name: 'Version' }).click()
  await expect(shown.locator('dt:text-is("Strongroom") + dd'), 'the version').toHaveText((await api('GET', 'sys/seal-status')).strongroom_version, { useInnerText: true })
  for (const [title, name] of [['Components of this UI', 'react-aria-components'], ['Components of the server', 'go.etcd.io/bbolt']]) {
    await shown.locator('section').filter({ hasText: title }).locator('summary').click()
    if (title.includes('server') && !server[name]) continue
    await shown.getByRole('region', { name: title }).getByText(name, { exact: true }).waitFor()
  }
  await both(shown, 'licences')
  note(`${page.size} packages, ${Object.keys(server).length} modules`)
}

/** A node is removed: it is a member no more, and its own page says so. The last step, for it cannot be undone. */
export async function removeNode() {
  const leader = (await api('GET', 'sys/leader')).leader_address
  const gone = nodes.findLast((n) => n !== leader)
  const page = await enter(keys.root, '/cluster?tab=nodes', { node: leader })
  const row = page.getByRole('region', { name: 'Nodes' }).locator('tbody tr').filter({ hasText: gone })
  await row.getByRole('button', { name: /^Remove / }).click()
  const ask = page.getByRole('alertdialog')
  const name = /Remove (.*)\?/.exec(await ask.getByRole('heading').innerText())[1]
  await expect(ask.getByRole('button', { name: 'Remove' }), 'it is removed without its name').toBeDisabled()
  await ask.getByLabel(`Type ${name} to confirm`).fill(name)
  await both(page, 'remove-node')
  await ask.getByRole('button', { name: 'Remove' }).click()
  await until('it is no member', async () => (await api('GET', 'sys/storage/raft/configuration', undefined, keys.root, leader)).data.config.servers.every((s) => s.node_id !== name))
  await expect(page.getByRole('region', { name: 'Nodes' }).locator('tbody tr'), 'its row is gone').toHaveCount(nodes.length - 1)
  const own = await open(gone + '/ui/')
  await own.getByRole('heading', { name: 'This node was removed' }).waitFor({ timeout: 30_000 })
  await both(own, 'removed')
}
