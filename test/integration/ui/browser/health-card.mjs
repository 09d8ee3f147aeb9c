// The Health card of the start page, which shows the report of sys/doctor.
import { spawn } from 'node:child_process'
import { watchStatus, wideAndNarrow } from './backup.mjs'
import { absent, api, both, check, enter, equal, eventually, expect, keys, nodes, tokenWith, until } from './lib.mjs'

const card = (page) => page.locator('main .card').first().filter({ has: page.getByRole('heading', { name: 'Health', exact: true }) })
const shows = (page, status) => eventually(() => card(page).getByRole('status').locator('.badge').allInnerTexts(), [status], 'the verdict')
const viewer = () => tokenWith({ 'sys/doctor': ['read'] }, 'doctor')
const setVisibility = (page, value) => page.evaluate((value) => {
  Object.defineProperty(document, 'visibilityState', { value, configurable: true })
  document.dispatchEvent(new Event('visibilitychange', { bubbles: true }))
}, value)

/** Kills a node for good, so only outage.lostQuorum may follow it in its part. */
export async function deadNode() {
  const { leader_address } = await api('GET', 'sys/leader')
  const history = async () => (await api('GET', 'sys/metrics/history')).data.nodes
  await until('all nodes vote', async () => (await api('GET', 'sys/storage/raft/configuration')).data.config.servers.every((s) => s.voter))
  await until('all nodes have a sample', async () => (await history()).every((n) => n.requests.at(-1) !== null))
  await fetch(process.env[`KILL_NODE_${nodes.findLastIndex((n) => n !== leader_address)}`], { method: 'POST' })
  await viewer() // writes that the node misses
  let dead
  await until('it lags', async () => dead = (await history()).find((n) => n.state === 'unreachable' && n.lag.at(-1) > 0))
  check(dead.requests.some((n) => n !== null), 'its samples are lost')

  const page = await enter(keys.root, '/')
  const findings = card(page).getByRole('region', { name: 'Can I lose a node?' })
  await findings.getByText(new RegExp(`${dead.node_id}.*unreachable`)).waitFor()
  await expect(card(page).locator('summary', { hasText: dead.node_id }), 'findings about the dead node').toHaveCount(1)
  await card(page).getByText('These problems also affect 3 checks').waitFor()
  await wideAndNarrow(page, 'verdict-dead-node')
  await findings.getByText('Show the fix').first().click()
  await findings.getByRole('button', { name: /^Copy/ }).first().click()
  const { fix } = (await api('GET', 'sys/doctor')).data.checks.find((c) => c.id === 'nodes').findings[0]
  await eventually(() => page.evaluate(() => navigator.clipboard.readText()), fix, 'the copied fix')
  await findings.getByRole('link', { name: 'Show the nodes' }).click()
  await page.getByRole('tab', { name: 'Health' }).click()
  await page.getByRole('button', { name: '5 min', exact: true }).click()
  await page.getByRole('img', { name: new RegExp(`^Replication lag,.*${dead.node_id}: [1-9]\\d* now`) }).waitFor()
  await both(page, 'health-dead-node', { fullPage: true })
}

/** An "ok" does not outlast a failed refresh, or a long time in the background. */
export async function refresh() {
  const json = await api('GET', 'sys/doctor')
  const checks = json.data.checks.map((c) => ({ summary: 'Confirmed by the test.', ...c, status: 'ok', findings: [] }))
  const single = { code: 'too_few_nodes', severity: 'warning', message: 'The cluster has only 1 voter.', fix: 'vault status' }
  Object.assign(checks[0], { status: 'accepted', accepted: [single] })
  Object.assign(json.data, { status: 'ok', summary: 'No problems found.', checks })
  const page = await enter(await viewer(), '/secrets', { ahead: 0 })
  const pending = []
  await page.route('**/v1/sys/doctor*', (route) => { pending.push(route) })
  let reads = 0
  const respond = async (response, status) => {
    await eventually(() => pending.length, 1, 'reads of the report')
    equal(new URL(pending[0].request().url()).search, reads === 0 ? '' : '?cached=true', 'the query')
    reads++
    await pending.pop().fulfill(response)
    await shows(page, status)
  }
  await page.getByRole('link', { name: 'Start', exact: true }).click()
  await respond({ json }, 'ok')
  await card(page).getByRole('region', { name: 'Can I lose a node?' }).getByText('accepted', { exact: true }).waitFor()
  await wideAndNarrow(page, 'verdict-ok')
  for (const status of [403, 404, 503]) {
    await page.clock.fastForward(30_000)
    await respond({ status, json: { errors: ['refused by the test'] } }, 'unknown')
    await expect(card(page).getByText('ok', { exact: true }), 'passed checks of the old report').toHaveCount(0) // rendered with the verdict
    if (status === 403) await both(page, 'verdict-unknown')
    await page.clock.fastForward(30_000)
    await respond({ json }, 'ok')
  }
  await page.clock.fastForward(30_000)
  const outage = { reason: 'no_active_node', faults: [{ message: 'On node a, the data volume is stalled.' }] }
  await respond({ status: 503, headers: { 'X-Strongroom-Outage': JSON.stringify(outage) }, json: { errors: ['any text'] } }, 'critical')
  await card(page).getByText(outage.faults[0].message).waitFor()
  await page.clock.fastForward(15_000)
  await setVisibility(page, 'visible')
  await setVisibility(page, 'hidden')
  await page.clock.fastForward(120_000)
  await page.evaluate(() => fetch('/v1/sys/seal-status').then((r) => r.text()))
  equal(pending.length, 0, 'reads too early, or while hidden')
  await setVisibility(page, 'visible')
  await card(page).getByText('Checking…').waitFor()
  await respond({ json }, 'ok')
}

export async function permissions() {
  const plain = await enter(await tokenWith({ 'secret/*': ['read'] }, 'plain'))
  const forbidden = watchStatus(plain, 403)
  await plain.goto(`${nodes[0]}/ui/`)
  await plain.getByRole('heading', { name: 'What you can use' }).waitFor()
  await absent(card(plain), 'verdicts without the grant')
  equal(forbidden, [], 'refused requests')

  const operator = await enter(await tokenWith({ 'sys/ha-status': ['read'] }, 'nodes'), '/')
  await operator.getByText('needs read on sys/doctor').waitFor()

  const page = await enter(await viewer(), '/')
  await card(page).getByRole('region', { name: 'Can I lose every disk?' }).waitFor()
  const power = card(page).getByRole('region', { name: 'Will it come back after a power cut?' })
  await power.getByText('Show the fix').click()
  await power.getByRole('group', { name: 'Fix', exact: true }).waitFor()
  await absent(card(page).getByRole('link'), 'links to pages that the token cannot use')
}

export async function development() {
  const address = process.env.DEV_ADDRESS
  const dev = spawn(process.env.VAULT_BIN, ['server', '-dev', '-dev-root-token-id=dev', '-dev-no-store-token', `-dev-listen-address=${address}`], { env: { HOME: process.env.HOME }, stdio: 'ignore' })
  try {
    await until('the dev server is ready', () => api('GET', 'auth/token/lookup-self', undefined, 'dev', `http://${address}`).catch(() => false))
    const page = await enter('dev', '/', { node: `http://${address}` })
    await card(page).getByText(/development/i).waitFor()
    await absent(card(page).locator('.badge'), 'severities on a dev server')
    await both(page, 'verdict-development')
    await page.close()
  } finally {
    dev.kill()
  }
}

export async function trial() {
  const page = await enter(await viewer(), '/secrets')
  const banner = page.getByRole('note').filter({ hasText: 'Trial mode' })
  await absent(banner, 'trial banners in production')

  const status = await api('GET', 'sys/seal-status')
  const response = await api('GET', 'sys/doctor')
  const report = { status: 'trial', summary: 'This cluster is a trial.', checked_at: new Date().toISOString(), checks: [] }
  await page.route('**/v1/sys/seal-status', (route) => route.fulfill({ json: { ...status, trial: true } }))
  await page.route('**/v1/sys/doctor', (route) => route.fulfill({ json: { ...response, data: report } }))
  await page.reload()
  await page.getByRole('link', { name: 'Start', exact: true }).click()
  await card(page).getByText(report.summary).waitFor()
  await banner.waitFor()
  await absent(card(page).locator('.badge'), 'severities in a trial')
  await page.close()
}
