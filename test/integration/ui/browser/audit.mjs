// The audit log of the whole cluster.
import { api, both, check, enter, equal, eventually, keys, nodes, until } from './lib.mjs'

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
  equal(await warning.count(), 0, 'warnings')

  const sealed = nodes.findLastIndex((n) => n !== leader_address)
  await api('PUT', 'sys/seal', {}, keys.root, nodes[sealed])
  try {
    await page.reload()
    await warning.getByText(`vault-${sealed} are missing: it is sealed`).waitFor()
    await eventually(shown, paths.filter((_, i) => i % 3 !== sealed).reverse(), 'the records of the other nodes')
    check((await warning.boundingBox()).y < (await table.boundingBox()).y, 'the warning is below the records')
    await both(page, 'audit-incomplete')
  } finally {
    for (const key of keys.shares) if (!(await api('PUT', 'sys/unseal', { key }, '', nodes[sealed])).sealed) break
    await until('it is searched again', async () => (await api('GET', 'sys/internal/audit/search')).data.missing_nodes.length === 0)
  }
}
