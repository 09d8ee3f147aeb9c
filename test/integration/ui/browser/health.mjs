// The Health tab of the cluster page.
import { absent, api, both, check, enter, equal, eventually, keys, nodes, tokenWith, until } from './lib.mjs'

const titles = ['Request rate', 'Latency', 'Errors', 'Leases', 'Replication lag']
const history = async () => (await api('GET', 'sys/metrics/history')).data
const sum = (values) => values.reduce((a, b) => a + (b ?? 0), 0)
const chart = (page, title) => page.getByRole('img', { name: new RegExp(`^${title},`) })
const figure = (page, name) => page.locator('.figure', { has: page.getByText(name, { exact: true }) }).locator('dd').innerText()
const legend = (page, title, line) =>
  page.getByRole('table', { name: `${title}: summary` }).getByRole('row').filter({ hasText: line }).getByRole('cell').allInnerTexts()
const status = async (node, path, token = keys.root) => (await fetch(`${node}/v1/${path}`, { headers: { 'X-Vault-Token': token } })).status
const standby = async () => { const { leader_address } = await api('GET', 'sys/leader'); return nodes.findLast((n) => n !== leader_address) }

/** Returns a report that covers all requests so far. */
async function nextReport() {
  const now = Date.now() / 1000
  let report
  await until('the history covers the present', async () => {
    report = await history()
    return report.start + (report.requests.length - 1) * report.interval > now
  })
  return report
}

/** The columns of a chart that have a pixel in the color of a CSS variable, as fractions of its width. */
const painted = (page, title, color) => chart(page, title).locator('canvas').evaluate((canvas, color) => {
  const want = getComputedStyle(canvas).getPropertyValue(color).match(/\w\w/g).map((hex) => parseInt(hex, 16))
  const copy = new OffscreenCanvas(canvas.width, canvas.height).getContext('2d') // Chromium warns of repeated reads from one canvas
  copy.drawImage(canvas, 0, 0)
  const { data } = copy.getImageData(0, 0, canvas.width, canvas.height)
  const columns = new Set()
  for (let i = 0; i < data.length; i += 4) {
    if (data[i + 3] > 120 && want.every((c, j) => Math.abs(data[i + j] - c) < 6)) columns.add((i / 4 % canvas.width) / canvas.width)
  }
  return [...columns]
}, color)

/** Traffic from before the page was opened is drawn, whichever node served it. */
export async function traffic() {
  await api('POST', 'sys/mounts/health-kv', { type: 'kv' })
  await api('POST', 'health-kv/a', { b: 'c' })
  const tokens = []
  for (let i = 0; i < 12; i++) tokens.push((await api('POST', 'auth/token/create', { policies: ['default'], ttl: '1h' })).auth.client_token)
  for (const node of nodes) {
    for (let i = 0; i < 40; i++) await api('GET', 'health-kv/a', undefined, keys.root, node)
    for (let i = 0; i < 15; i++) equal(await status(node, 'health-kv/a', tokens[0]), 403, 'a read without a policy')
    for (let i = 0; i < 2; i++) equal(await status(node, 'health-kv/none'), 404, 'a read of a missing secret')
  }
  await nextReport()
  await until('the leases are counted', async () => (await history()).tokens.at(-1) >= 12)

  const page = await enter(keys.root, '/cluster', { node: await standby(), height: 1100 })
  await chart(page, 'Errors').waitFor()
  const denied = sum((await history()).denied)
  check(denied >= 45, `${denied} denied requests`)
  await eventually(async () => Number((await legend(page, 'Errors', 'Denied (403)'))[2]?.replaceAll(',', '')), denied, 'denied requests in the legend')
  await until('the missing secrets are counted', async () => parseInt((await legend(page, 'Errors', 'Other 4xx'))[2], 10) >= 6)
  await until('the request rate has a peak', async () => parseFloat((await legend(page, 'Request rate', 'Total'))[1]) >= 4)
  await until('there is a latency', async () => parseFloat((await legend(page, 'Latency', 'p99'))[1]) > 0)
  await until('the leases are shown', async () => parseInt(await figure(page, 'Leases'), 10) >= 12)
  await eventually(async () => (await page.getByRole('list', { name: 'Node states' }).locator('.badge').allInnerTexts()).sort(), ['active', 'standby', 'standby'], 'node states')
  await page.getByRole('button', { name: '5 min', exact: true }).click()
  await page.waitForURL(/period=5m/)
  for (const [title, color] of [['Request rate', 'teal'], ['Latency', 'purple'], ['Errors', 'yellow'], ['Leases', 'purple']]) {
    await until(`${title} is drawn`, async () => (await painted(page, title, `--chart-${color}`)).length > 0)
  }
  await both(page, 'health')

  await page.getByRole('button', { name: 'Tables' }).click()
  const table = page.getByRole('region', { name: 'Errors: all values' })
  await table.waitFor()
  const cells = table.locator('tbody td:nth-child(3)')
  await until('the table has the denied requests', async () => sum((await cells.allInnerTexts()).map(Number)) >= 45)
  await both(page, 'health-tables')
  for (const token of tokens) await api('POST', 'auth/token/revoke', { token })
  await api('DELETE', 'sys/mounts/health-kv')
}

/** A sealed node is named, and the requests that it refuses are server errors. */
export async function sealedNode() {
  const sealed = await standby()
  await api('PUT', 'sys/seal', {}, keys.root, sealed)
  try {
    for (let i = 0; i < 5; i++) equal(await status(sealed, 'sys/mounts'), 503, 'a request to the sealed node')
    const report = await nextReport()
    const page = await enter(keys.root, '/cluster?tab=health&period=5m', { height: 1100 })
    await page.getByText(`${report.nodes.find((n) => n.state === 'sealed').node_id} is sealed and serves no requests.`).waitFor()
    await until('the refused requests are shown', async () => parseInt(await figure(page, 'Server errors'), 10) >= 5)
    await until('they are drawn', async () => (await painted(page, 'Errors', '--chart-red')).length > 0)
    await both(page, 'health-sealed')
  } finally {
    await api('PUT', 'sys/unseal', { key: keys.shares[0] }, '', sealed)
    await until('it serves again', async () => await status(sealed, 'sys/mounts') === 200)
  }
}

/** An hour in which the whole cluster had a gap, and two nodes are missing at the end. No test can wait for a real one. */
function madeUpHour(start) {
  const line = (value) => Array.from({ length: 360 }, (_, i) => (i >= 90 && i < 120 ? null : value(i)))
  const wave = (i, seed) => Math.round(400 + 130 * Math.sin(i / 37 + seed) + 35 * Math.sin(i * i + seed))
  const members = [
    { node_id: 'vault-0', state: 'active', requests: line((i) => 2 * wave(i, 0)), lag: line(() => null) },
    { node_id: 'vault-1', state: 'standby', requests: line((i) => wave(i, 1)), lag: line((i) => (i > 200 && i < 215 ? (i - 200) * 3 : i % 50 ? 0 : 2)) },
    { node_id: 'vault-2', state: 'sealed', requests: line((i) => (i < 300 ? wave(i, 2) : null)), lag: line((i) => (i % 70 ? 0 : 4)) },
  ]
  return {
    start, interval: 10, nodes: members, requests: line((i) => sum(members.map((n) => n.requests[i]))),
    denied: line((i) => (i * i) % 7), client_errors: line((i) => 10 + (i * i) % 5), server_errors: line((i) => (i === 300 ? 42 : 0)),
    latency_p50: line((i) => wave(i, 3) / 400), latency_p99: line((i) => wave(i, 4) / 50 + (i > 200 && i < 215 ? 14 : 0)),
    leases: line((i) => 1200 + i * 2), tokens: line((i) => 500 + i),
  }
}

export async function fullHour() {
  const report = madeUpHour((await history()).start)
  const page = await enter(keys.root, '/cluster?tab=nodes', { height: 1100 })
  await page.route('**/v1/sys/metrics/history', async (route) => {
    const response = await route.fetch()
    await route.fulfill({ response, json: { ...await response.json(), data: report } })
  })
  await page.getByRole('tab', { name: 'Health' }).click()
  await page.getByText('Shaded periods are incomplete: they lack data from vault-2.').waitFor()
  for (const title of titles) await chart(page, title).locator('canvas').waitFor()
  await eventually(() => figure(page, 'Server errors'), '42 in 1 hour', 'server errors')
  await eventually(() => figure(page, 'Leases'), '1,918', 'leases')
  await eventually(async () => (await legend(page, 'Request rate', 'vault-2'))[0], '—', 'the current rate of the sealed node')
  await until('the request rate is drawn', async () => (await painted(page, 'Request rate', '--chart-teal')).length > 0)
  const total = await painted(page, 'Request rate', '--chart-teal')
  equal([[0.2, 0.25], [0.33, 0.37], [0.6, 0.65]].map(([from, to]) => total.some((x) => x > from && x < to)), [true, false, true], 'a line before, in and after the gap')
  const shaded = await painted(page, 'Request rate', '--chart-partial')
  check(shaded.length > 0 && shaded.every((x) => x > 0.8), 'the shade is not where the node was sealed')
  await both(page, 'health-hour')

  await chart(page, 'Latency').locator('.u-over').hover({ position: { x: 0.2, y: 20 } })
  await until('all legends follow the pointer', async () => (await legend(page, 'Leases', 'All leases'))[0].startsWith('1,20'))
  await page.evaluate(() => { document.documentElement.dataset.theme = 'dark' })
  await until('the lines have the colors of the theme', async () => (await painted(page, 'Leases', '--chart-teal')).length > 50)

  await page.getByRole('tab', { name: 'Nodes' }).click()
  report.nodes.push({ ...report.nodes[0], node_id: 'vault-3', state: 'unreachable', requests: report.nodes[0].lag })
  await page.setViewportSize({ width: 360, height: 2500 })
  await page.getByRole('tab', { name: 'Health' }).click()
  await page.getByText('vault-3 is unreachable.').waitFor()
  await until('a tab that was hidden draws again', async () => (await painted(page, 'Leases', '--chart-teal')).length > 50)
  await both(page, 'small-health')
  await page.getByRole('button', { name: '5 min', exact: true }).click()
  await page.getByRole('button', { name: 'Tables' }).click()
  await both(page, 'small-health-tables')
}

/** One rule is enough for the charts. A reader of sys/metrics is told which. */
export async function permissions() {
  const viewer = await enter(await tokenWith({ 'sys/metrics/history': ['read'] }, 'health-viewer'), '/cluster')
  await viewer.getByRole('heading', { name: 'Request rate' }).waitFor()
  await absent(viewer.getByRole('alert'), 'errors on the page')
  const scraper = await enter(await tokenWith({ 'sys/metrics': ['read'] }, 'health-scraper'), '/cluster?tab=metrics')
  await scraper.getByText('your policy needs read on sys/metrics/history').waitFor()
  await absent(scraper.getByRole('tab', { name: 'Health' }), 'Health tabs')
  const loaded = await scraper.evaluate(() => performance.getEntriesByType('resource').map((e) => e.name))
  equal(loaded.filter((name) => name.includes('/Health-')), [], 'files of the charts')
  for (const name of ['health-viewer', 'health-scraper']) await api('DELETE', `sys/policies/acl/${name}`)
}
