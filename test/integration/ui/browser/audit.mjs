// The audit log: searching it on one node and on all, hashes, and recorded headers.
import { absent, api, both, enter, eventually, expect, keys, lacksSecret, nodes, settled, until, vault } from './lib.mjs'

/** Reads on all nodes are merged and paged, and a sealed node is named above them. */
export async function allNodes() {
  const paths = Array.from({ length: 120 }, (_, i) => `secret/data/merged/${i}`)
  const local = { headers: { 'X-Vault-Token': keys.root, 'X-Vault-No-Request-Forwarding': 'true' }, redirect: 'manual' }
  for (const [i, path] of paths.entries()) await until('the node serves the read', async () => (await fetch(`${nodes[i % 3]}/v1/${path}`, local)).status === 404)
  const { leader_address } = await api('GET', 'sys/leader')
  const page = await enter(keys.root, '/audit?path=secret/data/merged/', { node: leader_address })
  const table = page.getByRole('region', { name: 'Audit records' })
  const shown = () => table.locator('tbody tr').getByRole('button').allInnerTexts()
  const warning = page.getByRole('status').filter({ hasText: 'These results are incomplete' })
  await page.getByRole('button', { name: 'Older records' }).click()
  await eventually(shown, paths.toReversed(), 'the records of all nodes')
  await absent(warning, 'warnings')

  const sealed = nodes.findLastIndex((n) => n !== leader_address)
  await api('PUT', 'sys/seal', {}, keys.root, nodes[sealed])
  try {
    await page.reload()
    await warning.getByText(`vault-${sealed} was not searched: it is sealed`).waitFor()
    await eventually(shown, paths.filter((_, i) => i % 3 !== sealed).reverse(), 'the records of the other nodes')
    await until('the warning is above the records', async () => (await warning.boundingBox()).y < (await table.boundingBox()).y)
    await both(page, 'audit-incomplete')
  } finally {
    for (const key of keys.shares) if (!(await api('PUT', 'sys/unseal', { key }, '', nodes[sealed])).sealed) break
    await until('it is searched again', async () => (await api('GET', 'sys/internal/audit/search')).data.missing_nodes.length === 0)
  }
}

/** "Who read this?" lists one namespace's secret, and live mode admits a gap. */
export async function namespaces() {
  await api('POST', 'sys/namespaces/audited', {})
  await api('POST', 'audited/sys/mounts/secret', { type: 'kv', options: { version: '2' } })
  for (const ns of ['audited/', '']) await api('POST', `${ns}secret/data/pay`, { data: { a: 'b' } })
  let page
  for (const ns of ['audited/', '']) {
    page = await enter(keys.root, `/vault/secrets/secret/kv/pay/details${ns && '?namespace=audited'}`)
    await page.getByRole('button', { name: 'Show a', exact: true }).waitFor()
    await page.getByRole('button', { name: 'More about this secret' }).click()
    await page.getByRole('menuitem', { name: 'Who read this?' }).click()
    await page.getByText('Found 1 read by 1 reader').waitFor()
    await page.getByRole('link', { name: 'Raw records' }).click()
    const paths = page.getByRole('region', { name: 'Audit records' }).locator('tbody tr').getByRole('button')
    await eventually(async () => [...new Set(await paths.allInnerTexts())], [`${ns}secret/data/pay`], 'the paths')
    await page.getByText('Rotated files are not searched').first().waitFor()
    await settled(page)
    await expect(page.getByRole('tab', { name: 'Devices' }), 'tabs for devices').toHaveCount(ns ? 0 : 1)
  }
  await page.getByLabel('Live').check()
  for (let i = 0; i < 150; i++) await api('GET', 'secret/data/pay')
  await page.getByRole('button', { name: 'Reload the list' }).click()
  await page.getByRole('button', { name: 'Older records' }).waitFor()
  await api('DELETE', 'secret/metadata/pay')
  await api('DELETE', 'audited/sys/mounts/secret')
  await api('DELETE', 'sys/namespaces/audited')
}

/** The audit log shows who asked for what, never a value, and finds the hash of one. */
export async function searchAndHash() {
  const value = 'a-value-that-is-audited-4711'
  await vault('kv', 'put', 'secret/audited', `password=${value}`)
  const refused = (await api('POST', 'auth/token/create', { policies: ['default'], ttl: '1h', display_name: 'prying' })).auth
  await api('GET', 'secret/data/audited', undefined, refused.client_token).catch(() => {})
  const page = await enter(keys.root, '/audit')
  await page.getByLabel('Path starts with').fill('secret/data/audited')
  await page.getByRole('button', { name: 'Search' }).click()
  const rows = page.getByRole('region', { name: 'Audit records' }).locator('tbody tr')
  await rows.filter({ hasText: 'denied' }).filter({ hasText: 'token-prying' }).waitFor()
  await both(page, 'audit')
  await page.getByText('Errors only').click()
  await until('only errors are left', async () => await rows.count() > 0 && await rows.filter({ hasText: 'success' }).count() === 0)
  await page.getByText('Errors only').click()
  await page.getByLabel('Operation').selectOption('create')
  await expect(rows, 'only what was written is left').toHaveCount(1)
  await rows.getByRole('button').click()
  const dialog = page.getByRole('dialog')
  await dialog.getByRole('heading', { name: 'Request', exact: true }).waitFor()
  await expect(dialog, 'the value is a hash').toContainText('"password": "hmac-sha256:', { useInnerText: true })
  await lacksSecret(page, value, 'the page holds the value')
  await both(page, 'audit-record')
  await dialog.getByRole('button', { name: 'Show request and response' }).click()
  await page.getByLabel('Operation').selectOption('')
  await expect(rows, 'request and answer are there').toHaveCount(2)

  await page.getByRole('tab', { name: 'Hash of a value' }).click()
  await page.getByLabel('Value', { exact: true }).fill(value)
  await page.getByRole('button', { name: 'Compute the hash' }).click()
  await page.getByText(/^hmac-sha256:[0-9a-f]{64}$/).waitFor()
  await both(page, 'audit-hash')
  await page.getByRole('button', { name: 'Search the log for it' }).click()
  await rows.filter({ hasText: 'secret/data/audited' }).first().waitFor()
  await eventually(async () => [...new Set((await rows.getByRole('button').allInnerTexts()))].sort(), ['secret/data/audited', 'sys/audit-hash/main'], 'where the value was used')

  await page.getByLabel('Contains').fill('')
  await page.getByLabel('Live').check()
  await api('GET', 'secret/data/seen-live').catch(() => {})
  await rows.filter({ hasText: 'secret/data/seen-live' }).first().waitFor()

  await page.getByRole('tab', { name: 'Devices' }).click()
  await page.getByRole('button', { name: 'Enable device' }).click()
  await page.getByText('The API can create files only in the standard audit log directories').waitFor()
  await both(page, 'audit-devices')
}

/** A header of requests comes into the records, as a hash and as it is. */
export async function requestHeaders() {
  const page = await enter(keys.root, '/audit')
  await page.getByRole('tab', { name: 'Headers' }).click()
  for (const [name, hashed] of [['X-Hashed', true], ['X-Plain', false]]) {
    await page.getByRole('button', { name: 'Record a header' }).click()
    await page.getByRole('dialog').getByRole('textbox', { name: 'Header' }).fill(name)
    if (!hashed) await page.getByText('Record a keyed hash').click()
    await page.getByRole('dialog').getByRole('button', { name: 'Record' }).click()
    await page.getByRole('button', { name: new RegExp(`Stop recording ${name}`, 'i') }).waitFor()
  }
  await both(page, 'audit-headers')
  await fetch(`${nodes[0]}/v1/secret/data/with-headers`, { headers: { 'X-Vault-Token': keys.root, 'X-Hashed': 'one', 'X-Plain': 'two' } })
  await until('they are recorded', async () => {
    const { records } = (await api('GET', 'sys/internal/audit/search?path_prefix=secret/data/with-headers&type=request')).data
    const seen = records[0]?.request.headers
    return seen && /^hmac-sha256:/.test(seen['x-hashed']?.[0]) && seen['x-plain']?.[0] === 'two'
  })
  await page.getByRole('button', { name: /Stop recording x-plain/i }).click()
  await page.getByRole('alertdialog').getByRole('button', { name: 'Stop' }).click()
  await until('it is no longer recorded', async () => !Object.keys((await api('GET', 'sys/config/auditing/request-headers')).data.headers).some((h) => /plain/i.test(h)))
}
