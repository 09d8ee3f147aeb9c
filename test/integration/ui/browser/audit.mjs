// The audit log of the whole cluster.
import { absent, api, both, enter, eventually, expect, keys, nodes, settled, until } from './lib.mjs'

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
