// Initializes and unseals the cluster, in the browser or through the API.
import { api, both, equal, eventually, expect, keys, nodes, open, until } from './lib.mjs'

/** Sets up the first node, keeps the shares, and unseals all three, each on its own page. */
export async function setUp() {
  const page = await open(nodes[0] + '/')
  await page.getByRole('heading', { name: 'Set up Strongroom' }).waitFor()
  await both(page, 'set-up')
  await page.getByLabel('Threshold').fill('9')
  await page.getByText('Between 1 and 5.').waitFor()
  await page.getByLabel('Threshold').fill('3')
  await page.getByRole('button', { name: 'Create keys' }).click()
  await page.getByRole('heading', { name: 'Save these now' }).waitFor()
  await both(page, 'keep')
  const names = ['Unseal key share 1', 'Unseal key share 2', 'Unseal key share 3', 'Unseal key share 4', 'Unseal key share 5', 'Initial root token']
  const on = page.getByRole('button', { name: /left to save|Continue/ })
  for (const name of names) {
    await expect(on, `the page goes on before ${name} is kept`).toBeDisabled()
    const row = page.getByRole('listitem').filter({ has: page.getByText(name, { exact: true }) })
    await row.getByRole('button', { name: `Show ${name}` }).click()
    const value = await row.locator('code').innerText()
    await row.getByRole('button', { name: `Copy ${name}` }).click()
    await eventually(() => page.evaluate(() => navigator.clipboard.readText()), value, `clipboard of ${name}`)
    if (name === 'Initial root token') keys.root = value
    else keys.shares.push(value)
    await expect(row.getByRole('checkbox'), `a copy marks ${name} as saved`).not.toBeChecked()
    if (name !== names[0]) await row.getByRole('checkbox').check()
  }
  await expect(on, 'the page goes on before the download').toBeDisabled()
  const download = page.waitForEvent('download')
  await page.getByRole('button', { name: 'Download Unseal key share 1' }).click()
  equal((await download).suggestedFilename(), 'unseal-share-1.txt', 'name of the download')
  await on.click()
  await unseal(page, true)
  await page.getByRole('heading', { name: 'Sign in' }).waitFor()
  await both(page, 'sign-in')
  for (const node of nodes.slice(1)) {
    const other = await open(node + '/ui/')
    await unseal(other)
    await other.getByRole('heading', { name: 'Sign in' }).waitFor()
  }
}

/** Enters shares until the node is unsealed. With `stumble`, begins again once, and enters rubbish once. */
export async function unseal(page, stumble) {
  await page.getByRole('heading', { name: 'Unseal this node' }).waitFor({ timeout: 30_000 })
  const enterShare = async (share) => {
    await page.getByLabel('Key share', { exact: true }).fill(share)
    await page.getByRole('button', { name: 'Enter share' }).click()
  }
  if (stumble) {
    await enterShare(keys.shares[4])
    await page.getByText('1 of 3 shares entered').waitFor()
    await both(page, 'unseal')
    await page.getByRole('button', { name: 'Start over' }).click()
    await page.getByText('0 of 3 shares entered').waitFor()
    await enterShare('not a share!')
    await page.getByRole('alert').filter({ hasText: 'hex or base64' }).waitFor()
  }
  for (const [i, share] of keys.shares.slice(0, 3).entries()) {
    await enterShare(share)
    if (i < 2) await page.getByText(`${i + 1} of 3 shares entered`).waitFor()
  }
}

async function initialize(secret_shares, secret_threshold) {
  const { keys_base64: shares, root_token: root } = await api('POST', 'sys/init', { secret_shares, secret_threshold })
  Object.assign(keys, { shares, root })

  for (const node of nodes) {
    const enterShares = async () => {
      let status
      for (const key of shares.slice(0, secret_threshold)) status = await api('POST', 'sys/unseal', { key }, '', node)
      return !status.sealed
    }
    await until(`${node} is unsealed`, () => enterShares().catch(() => false))
    await until(`${node} serves requests`, () => api('GET', 'sys/mounts', undefined, root, node).catch(() => false))
  }
}

/** Initializes and unseals the cluster without the browser. It has one share, and no mount. */
export const setUpByApi = () => initialize(1, 1)

/** Leaves the cluster as the walkthrough's first steps do, without the browser. */
export async function setUpWithEngine() {
  await initialize(5, 3)
  await api('POST', 'sys/mounts/secret', { type: 'kv-v2' })
}
