// What the operator reports, by its own client: which resources in Kubernetes use which secrets.
import { absent, api, both, button, check, enter, equal, eventually, expect, keys, nodes, setting, settled, tokenWith, until } from './lib.mjs'

const html = '<img src=x onerror=alert(1)>'
const rowsOf = (page, name) => page.getByRole('region', { name, exact: true }).locator('tbody tr')

/** Has the operator's client report, by a login that may read secret/data/app/* and nothing else. */
async function report(resources) {
  const answer = await fetch(setting.reporter, { method: 'POST', body: JSON.stringify({ address: nodes[2], mount: 'reports', role: 'app', resources }) })
  check(answer.ok, `the reporter: ${await answer.text()}`)
}

export async function consumers(note) {
  let page = await enter(keys.root, '/kubernetes')
  await page.getByText('No operator is reporting to this server').waitFor()
  await page.getByText('recommended=true').waitFor()
  await page.getByText('controller.manager.reportAs=prod').waitFor()
  await both(page, 'kubernetes-off')

  await api('POST', 'sys/auth/reports', { type: 'kubernetes' })
  await api('POST', 'auth/reports/config', setting.kubernetes.config)
  await api('POST', 'sys/policies/acl/reports-app', { policy: 'path "secret/data/app/*" { capabilities = ["read"] }' })
  await api('POST', 'sys/policies/acl/keeper', { policy: 'path "secret/metadata/app/*" { capabilities = ["read"] }\npath "secret/data/app/*" { capabilities = ["read"] }' })
  await api('POST', 'auth/reports/role/app', { bound_service_account_names: 'default', bound_service_account_namespaces: 'app', token_policies: 'reports-app', token_ttl: '1h' })
  await api('POST', 'secret/data/app/web', { data: { password: 'kubernetes-must-not-see-4711' } })
  await api('POST', 'secret/data/app/web', { data: { password: 'kubernetes-must-not-see-4712' } })
  const synced = new Date(Date.now() - 90_000).toISOString()
  const one = (name, paths, more = {}) => ({ kind: 'VaultSecret', namespace: 'app', name, paths, state: 'Valid', version: '2', synced, ...more })
  await report([
    one('web', ['secret/data/app/web']), one('late', ['secret/data/app/web'], { version: '1', target: { ref: 'Secret/late' } }), one('all', ['secret/data/app/']),
    one('missing', ['secret/data/app/none'], { state: 'NotFound', version: '', synced: '' }), one('pushed', ['secret/data/app/pushed'], { kind: 'VaultPushSecret' }),
    one('foreign', ['secret/data/foreign']), one(html, ['secret/data/app/html']),
    ...Array.from({ length: 600 }, (_, i) => one(`many-${i}`, [`secret/data/app/many/${i}`])),
  ])
  const began = Date.now()
  await until('the report is there', async () => (await api('GET', 'sys/kubernetes/consumers?limit=1')).data.total === 606, 30_000)
  note(`606 resources are there ${((Date.now() - began) / 1000).toFixed(1)} s after the operator knows them`)
  page = await enter(keys.root, '/kubernetes')
  const rows = page.getByRole('region', { name: 'Resources' }).locator('tbody tr')
  await page.getByText('The first 500 of 606').waitFor()
  await page.getByRole('searchbox').fill('APP/m')
  await page.getByLabel('State').selectOption('NotFound')
  await expect(rows, 'what is missing is left').toHaveCount(1)
  await expect(rows, 'the row').toHaveText(/missing\s+VaultSecret.*secret\/data\/app\/none.*NotFound.*never/s, { useInnerText: true })
  await page.getByLabel('State').selectOption('')
  await page.getByRole('searchbox').fill('img src')
  await page.getByText(html).waitFor()
  await page.getByRole('searchbox').fill('foreign')
  await page.getByText('No matches').waitFor()
  await page.getByRole('searchbox').fill('app/web')
  await expect(rows, 'two are left').toHaveCount(2)
  await page.getByText('2 resources.').waitFor()
  await page.getByText('A resource is therefore listed only after the operator has obtained that token').waitFor()
  await both(page, 'kubernetes')

  await rows.filter({ hasText: 'late' }).getByRole('link', { name: 'secret/data/app/web' }).click()
  await page.getByRole('heading', { name: 'web', level: 1 }).waitFor()
  await page.getByRole('tab', { name: 'Used by' }).click()
  await page.getByText('Sync state of 3 resources').click()
  const readers = rowsOf(page, 'Resources')
  await expect(readers, 'who reads it').toHaveCount(3) // one of them as all below the folder
  await expect(rowsOf(page, 'Workloads').filter({ hasText: 'app/Secret/late' }), 'an operator without an index').toContainText('cannot list its workloads')
  await both(page, 'secret-kubernetes')
  await narrow()
  {
    const small = await enter(keys.root, '/kubernetes', { width: 360, height: 720, node: nodes[1] })
    for (const [name, search, left] of [['small-kubernetes', 'app/web', 2], ['small-kubernetes-markup', 'img src', 1]]) { // axe takes seconds for 500 rows
      await small.getByRole('searchbox').fill(search)
      await expect(small.locator('tbody tr'), `${left} are left`).toHaveCount(left)
      await both(small, name)
    }
    await small.close()
  }
}

/** Who may read a secret and not its metadata is told of no other reader; who may is, without the page of all. */
async function narrow() {
  const token = async (policy) => (await api('POST', 'auth/token/create', { policies: [policy], ttl: '1h' })).auth.client_token
  const app = await enter(await token('reports-app'), '/secrets/secret%2F/show/app/web')
  await app.getByRole('tab', { name: 'Use it' }).waitFor()
  await app.getByRole('tab', { name: 'Data' }).waitFor()
  await absent(app.getByRole('tab', { name: 'Used by' }), 'it shows other readers')
  await absent(app.getByRole('link', { name: 'Kubernetes' }), 'it offers the page')
  const keeper = await enter(await token('keeper'), '/secrets/secret%2F/show/app/web')
  await keeper.getByRole('tab', { name: 'Used by' }).click()
  await expect(rowsOf(keeper, 'Workloads'), 'who reads it').toHaveCount(3)
  await absent(keeper.getByRole('link', { name: 'Kubernetes' }), 'it offers the page')
}

const markup = '<b>bold'

/** Mounts an engine with the secrets shop/db and shop/unused, and reports six workloads for shop/db. Only a running operator could find them. */
async function reportWorkloads(mount) {
  await api('POST', `sys/mounts/${mount}`, { type: 'kv', options: { version: '2' } })
  for (const name of ['db', 'db', 'unused']) await api('POST', `${mount}/data/shop/${name}`, { data: { password: 'secret' } })

  await api('POST', `sys/auth/${mount}`, { type: 'kubernetes' })
  await api('POST', `auth/${mount}/config`, setting.kubernetes.config)
  await api('POST', `sys/policies/acl/${mount}`, { policy: `path "${mount}/data/*" { capabilities = ["read"] }` })
  await api('POST', `auth/${mount}/role/app`, { bound_service_account_names: 'default', bound_service_account_namespaces: 'app', token_policies: mount })
  const token = (await api('POST', `auth/${mount}/login`, { role: 'app', jwt: setting.kubernetes.jwt }, '')).auth.client_token

  const since = new Date(Date.now() - 50 * 3_600_000).toISOString()
  const workloads = [
    { kind: 'Deployment', name: 'web', state: 'current' },
    { kind: 'Deployment', name: 'worker', state: 'behind', version: '1', since },
    { kind: 'CronJob', name: 'report', state: 'idle' },
    { kind: 'Deployment', name: markup, state: 'not_ready' },
    { kind: 'DaemonSet', name: 'proxy', state: 'mounted', since },
    { kind: 'StatefulSet', name: `${mount}-queue`, state: 'current' },
  ]
  const resource = { kind: 'VaultSecret', namespace: 'app', name: 'db', paths: [`${mount}/data/shop/db`], state: 'Valid', version: '2', synced: new Date().toISOString(), target: 'Secret/db', workloads }
  await api('POST', 'sys/kubernetes/report', { cluster: 'prod-eu', instance: mount, reset: true, resources: [resource] }, token)
}

const reportsUrl = /\/v1\/sys\/kubernetes\/consumers/

/** Overrides some fields of the server's responses. It drops the request's cursor, which may be one of those fields. */
async function override(page, url, fields) {
  await page.route(url, async (route) => {
    const response = await route.fetch({ url: route.request().url().replace(/&cursor=[^&]*/, '') })
    const json = await response.json()
    await route.fulfill({ response, json: { ...json, data: { ...json.data, ...fields } } })
  })
}

/** The real value depends on how long the tests have run. */
const setComplete = (page, complete) => override(page, reportsUrl, { complete })

/** Reloads the page, and returns a list to which the paths of its API requests are added. */
async function reloadAndRecord(page) {
  await settled(page)
  const paths = []
  page.on('request', (request) => paths.push(new URL(request.url()).pathname.replace('/v1/', '')))
  await page.reload()
  await settled(page)
  return paths
}

export async function workloads() {
  await reportWorkloads('uses')
  for (let i = 0; i < 6; i++) {
    const { auth } = await api('POST', 'auth/token/create', { policies: ['uses'], display_name: `job${i}`, ttl: '5m' })
    await api('GET', 'uses/data/shop/db', undefined, auth.client_token)
  }
  await until('the read is recorded', async () => (await api('GET', 'uses/metadata/shop/db')).data.last_read)
  const searchPath = 'sys/internal/audit/search'
  const warning = 'Reports may be missing'

  const page = await enter(keys.root, '/secrets/uses%2F/show/shop/db?tab=metadata')
  await setComplete(page, true)
  const requested = await reloadAndRecord(page)
  check(!requested.includes(searchPath), 'another tab searched the audit log')

  await page.getByRole('tab', { name: 'Used by' }).click()
  const cells = () => rowsOf(page, 'Workloads').evaluateAll((rows) => rows.map((row) => [...row.cells].map((cell) => cell.textContent).join(' | ')))
  await eventually(cells, [
    'app/Deployment/web | current | version 2',
    'app/Deployment/worker | behind | version 1: not restarted since the change 2 days ago',
    'app/CronJob/report | current | gets version 2 at its next run',
    `app/Deployment/${markup} | waiting | version 2, but not all of its pods are ready`,
    'app/DaemonSet/proxy | unknown | unknown: it mounts the file, and may not have read it since the change 2 days ago',
    'app/StatefulSet/uses-queue | current | version 2',
  ], 'workloads')
  await expect(rowsOf(page, 'Readers').getByRole('button'), 'the last readers').toHaveText([/job5/, /job4/, /job3/, /job2/, /job1/])
  await absent(page.getByText(warning), 'a warning about complete reports')
  check(!requested.includes('uses/data/shop/db'), 'the tab read the secret')

  await page.getByText('Sync state of 1 resource').press('Enter')
  await expect(rowsOf(page, 'Resources'), 'the sync state').toContainText('Valid')
  await both(page, 'used-by', { fullPage: true, rules: true, colours: true })
  await page.setViewportSize({ width: 360, height: 720 })
  await both(page, 'used-by-phone', { fullPage: true })

  // The page still has the metadata of version 2.
  await api('POST', 'uses/data/shop/db', { data: { password: 'rotated' } })
  await setComplete(page, false)
  await page.getByRole('tab', { name: 'Access' }).click()
  await page.getByRole('tab', { name: 'Used by' }).click()
  await expect(rowsOf(page, 'Workloads').first(), 'after a rotation').toContainText('Secret/db does not have version 3')
  await page.getByText(warning).waitFor()

  // This log never ends.
  const endless = await enter(keys.root, '/secrets/uses%2F/show/shop/unused?tab=readers')
  await override(endless, /audit\/search/, { next: 'more' })
  const searches = await reloadAndRecord(endless)
  await endless.getByText('no reads in the part of').waitFor()
  await endless.getByText('No operator reports a use of this secret').waitFor()
  equal(searches.filter((path) => path === searchPath).length, 12, 'requests of a bounded search')
  await both(endless, 'used-by-nobody')
  await endless.getByRole('link', { name: 'All readers' }).click()
  await endless.getByRole('heading', { name: 'Who read this?' }).waitFor()

  const keeper = await enter(await tokenWith({ 'uses/metadata/*': ['read'] }, 'uses-keeper'), '/secrets/uses%2F/show/shop/db?tab=readers')
  const keeperRequests = await reloadAndRecord(keeper)
  await expect(rowsOf(keeper, 'Workloads'), 'workloads').toHaveCount(6)
  await expect(keeper.getByText('Last read:'), 'the day of the last read').toContainText('(UTC)')
  check(!keeperRequests.includes(searchPath), 'it searched without permission')

  const all = await enter(keys.root, '/kubernetes')
  await setComplete(all, true)
  await all.getByRole('searchbox').fill('StatefulSet/uses-queue')
  await expect(rowsOf(all, 'Resources'), 'the resource of a workload').toHaveCount(1)
  await all.getByText('3 more').press('Enter')
  await all.getByText('StatefulSet/uses-queue').waitFor()
  await absent(all.getByText(warning), 'a warning about complete reports')
  await both(all, 'kubernetes-workloads', { rules: true })
  await setComplete(all, false)
  await all.getByRole('searchbox').fill('uses-queue')
  await all.getByText(warning).waitFor()
  await all.setViewportSize({ width: 360, height: 720 })
  await both(all, 'kubernetes-workloads-phone', { fullPage: true })
}

const impactIn = (page) => page.getByRole('alertdialog').getByRole('group', { name: 'Use in Kubernetes' })
const cancel = (page) => button(page.getByRole('alertdialog'), 'Cancel').click()

async function choose(page, entry, menu = 'More about this secret') {
  await button(page, menu).click()
  await page.getByRole('menuitem', { name: entry }).click()
}

async function expectWorkloads(page, dialog) {
  const want = ['app/Deployment/web', 'app/Deployment/worker', 'app/CronJob/report', `app/Deployment/${markup}`, 'app/DaemonSet/proxy', 'and 1 more']
  await expect(impactIn(page).getByRole('listitem'), dialog).toHaveText(want)
}

async function expectWorkloadsBeforeMove(page, dialog) {
  const form = page.getByRole('form', { name: 'copy or move' })
  await form.getByText('Move or rename').click()
  await form.getByRole('textbox').fill('elsewhere')
  await button(form, 'Move').click()
  await expectWorkloads(page, dialog)
  await both(page, `impact-${dialog}`)
  await cancel(page)
  await button(form, 'Cancel').click()
}

export async function beforeDeletion() {
  await reportWorkloads('doomed')

  const page = await enter(keys.root, '/secrets/doomed%2F/show/shop/db')
  for (const entry of ['Delete this version…', 'Destroy this version…', 'Delete all versions…']) {
    await choose(page, entry)
    await expectWorkloads(page, entry)
    await cancel(page)
  }
  await choose(page, 'Copy or move…')
  await expectWorkloadsBeforeMove(page, 'move')

  await page.getByRole('tab', { name: 'Versions' }).click()
  for (const entry of ['Delete', 'Destroy']) {
    await choose(page, entry, 'Version 2')
    await expectWorkloads(page, `${entry} the current version`)
    await cancel(page)
  }
  await choose(page, 'Delete', 'Version 1')
  await page.getByRole('alertdialog').waitFor()
  await absent(impactIn(page), 'workloads for an older version')
  await cancel(page)

  const folder = await enter(keys.root, '/secrets/doomed%2F/list/shop/')
  await choose(folder, 'Copy or move', 'More about this folder')
  await expectWorkloadsBeforeMove(folder, 'move-folder')
  await folder.getByRole('checkbox', { name: 'Select all' }).press('Space')
  await button(folder, 'Copy or move…').click()
  await expectWorkloadsBeforeMove(folder, 'move-selection')
  await button(folder, 'Delete all versions…').click()
  await expectWorkloads(folder, 'a selection')
  await folder.setViewportSize({ width: 360, height: 720 })
  await both(folder, 'impact-selection-phone', { colours: true })

  await withoutReports()
}

/** Only complete reports say that nothing uses a secret, and the deletion works without them. */
async function withoutReports() {
  const noUse = 'No Kubernetes operator reports a use'
  const cases = [
    ['complete', noUse, (page) => setComplete(page, true)],
    ['incomplete', /unknown.*took over/, (page) => setComplete(page, false)],
    ['failed', /unknown.*could not be loaded/, (page) => page.route(reportsUrl, (route) => route.fulfill({ status: 400, json: { errors: ['broken'] } }))],
    ['pending', 'Checking', (page) => page.route(reportsUrl, () => {})],
    ['denied', /unknown.*not allowed to see/, () => {}, await tokenWith({ 'doomed/data/*': ['read', 'delete'] }, 'doomed-deleter')],
  ]
  for (const [name, want, prepare, token = keys.root] of cases) {
    await api('POST', `doomed/data/${name}`, { data: { password: 'secret' } })
    const page = await enter(token, `/secrets/doomed%2F/show/${name}`)
    await prepare(page)
    await choose(page, 'Delete this version…')
    await expect(impactIn(page), name).toContainText(want)
    await both(page, `impact-${name}`)

    await button(page.getByRole('alertdialog'), 'Delete').click()
    await expect(page.getByRole('alertdialog'), `${name}: the dialog closes`).toHaveCount(0)
    await page.getByText('This version was deleted').waitFor()
    await page.close()
  }
}
