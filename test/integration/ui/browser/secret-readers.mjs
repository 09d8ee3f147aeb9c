// "Who read this?", and what the audit log hides.
import { api, both, enter, eventually, expect, keys, nodes, settled } from './lib.mjs'

const post = (path, body = {}, token = keys.root) => api('POST', path, body, token)
const tokenFrom = async (path, body) => (await post(path, body)).auth.client_token
const get = async (path, token, headers = {}, node = nodes[0]) => (await fetch(`${node}/v1/${path}`, { headers: { 'X-Vault-Token': token, ...headers } })).json()
const rowsOf = (page, name) => page.getByRole('region', { name, exact: true }).locator('tbody tr')

/** Each reader's name and count, sorted. */
const readersOn = (page) => () =>
  rowsOf(page, 'Readers').evaluateAll((rows) => rows.map((row) => `${row.querySelector('button').textContent}: ${row.cells[1].textContent.trim()}`).sort())

/** Each read that returned the value counts once, on whichever node, and namesakes stay apart. */
export async function oneRowEach() {
  const name = encodeURIComponent('pay #1%')
  const path = `read-kv/data/${name}`
  const policies = ['read-kv']
  const methods = { 'read-roles': 'approle', 'read-staff': 'userpass', 'read-guests': 'userpass' }
  await post('sys/mounts/read-kv', { type: 'kv', options: { version: '2' } })
  await post('sys/policies/acl/read-kv', { policy: 'path "read-kv/*" { capabilities = ["read"] }\npath "auth/token/create" { capabilities = ["update"] }' })
  for (const [mount, type] of Object.entries(methods)) await post(`sys/auth/${mount}`, { type })

  // None of these returns the secret's value.
  await get(path, keys.root)
  for (const suffix of ['', '', '-other']) await post(path + suffix, { data: { a: 'b' } })
  await post(`read-kv/delete/${name}`, { versions: [1] })
  for (const suffix of ['?version=1', '?version=9', '?help=1', '-other']) await get(path + suffix, keys.root)
  await get(path, await tokenFrom('auth/token/create', { policies: ['default'], ttl: '5m' }))

  const entities = new Set()
  const logInAndRead = async (login, body, node) => {
    const { auth } = await post(login, body, '')
    entities.add(auth.entity_id)
    await get(path, auth.client_token, {}, node)
    return auth
  }
  for (const role of ['billing', 'ci']) {
    await post(`auth/read-roles/role/${role}`, { role_id: role, token_policies: policies })
    const { secret_id } = (await post(`auth/read-roles/role/${role}/secret-id`)).data
    for (const node of nodes) await logInAndRead('auth/read-roles/login', { role_id: role, secret_id }, node)
  }
  let ada
  for (const mount of ['read-guests', 'read-staff']) {
    await post(`auth/${mount}/users/ada`, { password: 'correct horse', token_policies: policies })
    ada = await logInAndRead(`auth/${mount}/login/ada`, { password: 'correct horse' })
  }
  await post(`identity/entity/id/${ada.entity_id}`, { name: 'Countess Lovelace' })
  for (const type of ['batch', 'batch']) await get(path, await tokenFrom('auth/token/create', { policies, type, ttl: '5m' }))
  await get(path, (await post('auth/token/create', { display_name: 'deploy' }, ada.client_token)).auth.client_token)
  const { wrap_info } = await get(path, ada.client_token, { 'X-Vault-Wrap-TTL': '60' })
  await post('sys/wrapping/unwrap', {}, (await post('sys/wrapping/rewrap', { token: wrap_info.token })).wrap_info.token)

  const page = await enter(keys.root, `/secrets/read-kv%2F/readers/${name}`)
  await eventually(readersOn(page), [
    'Countess Lovelace token-deploy: 1',
    'Countess Lovelace: 2 (1 wrapped)',
    'Holder of a wrapping token: 1 (1 unwrapped)',
    'ada (read-guests): 1',
    'billing (read-roles): 3',
    'ci (read-roles): 3',
    'token: 1',
    'token: 1',
  ], 'readers')
  await page.getByText('The log covers only part of this period').waitFor()
  await both(page, 'readers', { rules: true })
  await page.setViewportSize({ width: 360, height: 720 })
  await both(page, 'readers-phone')
  await page.setViewportSize({ width: 1280, height: 820 })

  await page.getByRole('button', { name: 'Countess Lovelace', exact: true }).click()
  await both(page, 'readers-reads')
  await rowsOf(page, 'Reads').filter({ hasText: 'Read, version 2' }).getByRole('button').click()
  const detail = page.getByRole('dialog', { name: 'read read-kv/data/' })
  await detail.getByText('Countess Lovelace').waitFor()
  await detail.getByRole('button', { name: 'Close' }).last().click()
  await page.getByRole('dialog', { name: '2 reads' }).getByRole('button', { name: 'Close' }).click()

  await page.getByRole('link', { name: 'Raw records' }).click()
  await expect(rowsOf(page, 'Audit records').filter({ hasText: 'not found' }), 'reads that found nothing').toHaveCount(3)
  const callersBySearch = {
    'Countess Lovelace': ['Countess Lovelace', 'Countess Lovelace token-deploy', 'Countess Lovelace'],
    'billing (read-roles)': Array(3).fill('billing (read-roles)'),
  }
  for (const [who, callers] of Object.entries(callersBySearch)) {
    await page.getByLabel('Who', { exact: true }).fill(who)
    await page.getByRole('button', { name: 'Search', exact: true }).click()
    await eventually(() => rowsOf(page, 'Audit records').locator('[data-head="Who"]').allInnerTexts(), callers, 'a search for the shown name')
  }

  for (const mount of Object.keys(methods)) await api('DELETE', `sys/auth/${mount}`)
  for (const id of entities) await api('DELETE', `identity/entity/id/${id}`)
  await api('DELETE', 'sys/policies/acl/read-kv')
  await api('DELETE', 'sys/mounts/read-kv')
}

/** KV version 1, for the root's administrator and the namespace's. A search with gaps never says that nobody read. */
export async function inNamespace() {
  await post('sys/namespaces/read-ns')
  await post('read-ns/sys/mounts/kv', { type: 'kv' })
  await post('read-ns/kv/pay', { data: null, metadata: { version: 1 } }) // resembles a deleted version
  await post('read-ns/sys/policies/acl/admin', { policy: 'path "*" { capabilities = ["read", "sudo"] }' })
  const tenant = await tokenFrom('read-ns/auth/token/create', { policies: ['admin'] })
  await get('read-ns/kv/pay', tenant)
  for (let i = 0; i < 2; i++) await get('read-ns/kv/pay', await tokenFrom('auth/token/create', { ttl: '5m' }))

  const url = '/secrets/kv%2F/readers/pay?namespace=read-ns'
  await eventually(readersOn(await enter(keys.root, url)), ['token: 1', 'token: 1', 'token: 1'], 'readers')
  const page = await enter(tenant, url)
  await page.getByText('Found 3 reads by 3 readers').waitFor()
  await page.getByText('from another namespace').first().waitFor()

  const { data } = await api('GET', 'sys/internal/audit/search?limit=1')
  const missing_nodes = [{ node_id: 'b', reason: 'sealed', message: 'Node b was not searched: it is sealed.' }]
  let next = 'more'
  await page.route(/audit\/search.*operation=read/, (route) => route.fulfill({ json: { data: { ...data, records: [], skipped_lines: 1, missing_nodes, next } } }))
  await page.getByRole('button', { name: 'Reload' }).click()
  for (const text of ['it is sealed', 'were skipped', 'The search stopped', 'No reads in the part that was searched']) await page.getByText(text).waitFor()
  await both(page, 'readers-incomplete')
  next = ''
  await page.getByRole('button', { name: 'Search further back' }).click()
  await page.getByText('The search stopped').waitFor({ state: 'detached' })

  await api('DELETE', 'read-ns/sys/mounts/kv')
  await api('DELETE', 'sys/namespaces/read-ns')
}

/** A visit to every page of the navigation leaves nothing in view but reads of values, and what other clients did. */
export async function hidesBrowsing() {
  await post('sys/mounts/browsed', { type: 'kv' })
  await post('browsed/metadata/pay', { max_versions: 1 }) // resembles the metadata of version 2
  const mine = await tokenFrom('auth/token/create', { display_name: 'browsing', ttl: '1h' })
  const other = await tokenFrom('auth/token/create', { display_name: 'browsing-too', ttl: '1h' })

  const page = await enter(mine, '/secrets/browsed%2F/show/metadata/pay')
  await page.getByRole('button', { name: 'Show max_versions', exact: true }).waitFor()
  await settled(page)
  const links = await page.locator('nav[aria-label="Main"] a').evaluateAll((all) => all.map((a) => a.getAttribute('href')))
  for (const href of [...links, '/ui/audit']) {
    await page.evaluate((to) => history.pushState(history.state, '', to), href)
    await settled(page)
  }
  await get('sys/mounts', other, { 'Correlation-Id': await page.evaluate(() => localStorage.getItem('strongroom.browser')) })
  await get('auth/token/lookup-self', mine)

  await page.getByLabel('Who', { exact: true }).fill('token-browsing')
  await page.getByRole('button', { name: 'Search', exact: true }).click()
  const paths = async () => [...new Set(await rowsOf(page, 'Audit records').filter({ hasText: 'success' }).getByRole('button').allInnerTexts())].sort()
  await eventually(paths, ['auth/token/create', 'auth/token/lookup-self', 'browsed/metadata/pay', 'sys/mounts'], 'what is left')
  await both(page, 'audit-browsing')
  await page.getByLabel('Hide routine lookups').uncheck()
  await rowsOf(page, 'Audit records').filter({ hasText: 'sys/capabilities-self' }).first().waitFor()

  await page.close()
  for (const token of [mine, other]) await post('auth/token/revoke', { token })
  await api('DELETE', 'sys/mounts/browsed')
}
