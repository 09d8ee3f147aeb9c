// Other ways to set up a cluster: PGP-encrypted shares, auto-unseal, seal migration and an in-place import.
import { absent, api, both, check, equal, eventually, expect, open, setting, signIn, until } from './lib.mjs'

/** Takes what is shown, item by item, as a reader copies it. */
export async function keepAll(page) {
  const kept = {}
  for (const row of await page.getByRole('region', { name: 'Save these now' }).getByRole('listitem').all()) {
    await row.getByRole('button', { name: /^Show / }).click()
    kept[await row.locator('.label').innerText()] = await row.locator('code').innerText()
    await row.getByRole('checkbox').check()
  }
  return kept
}

/** What `owner` finds in a box that was encrypted for them. */
export async function decrypt(owner, box) {
  const answer = await fetch(setting.owners.url, { method: 'POST', body: JSON.stringify({ owner, box }) })
  const text = await answer.text()
  check(answer.ok, `owner ${owner}: ${text}`)
  return text
}

export const enterShare = async (page, label, share) => {
  await page.getByLabel(label, { exact: true }).fill(share)
  await page.getByRole('button', { name: 'Enter share' }).click()
}

/** Shares encrypted for three owners, and the root token for the first: they decrypt them, unseal, and sign in. */
export async function pgpShares() {
  const page = await open(process.env.PGP_NODE + '/')
  await page.getByLabel('Key shares').fill('3')
  await page.getByLabel('Threshold').fill('2')
  await page.getByText('Encrypt each share').click()
  await page.getByLabel('Public key of owner 1').fill(setting.owners.keys[0])
  await page.getByLabel('Public key of owner 2').fill('no key at all')
  await page.getByLabel('Public key of owner 3').fill(setting.owners.keys[2])
  await page.getByLabel('Public key for the root token').fill(setting.owners.keys[0])
  await page.getByRole('button', { name: 'Create keys' }).click()
  await page.getByRole('alert').filter({ hasText: 'PGP key 2' }).waitFor()
  await both(page, 'set-up-pgp')
  await expect(page.getByLabel('Public key of owner 3'), 'what was typed before it was refused').toHaveValue(setting.owners.keys[2].trimEnd())
  await page.getByLabel('Public key of owner 2').fill(setting.owners.keys[1])
  await page.getByRole('button', { name: 'Create keys' }).click()
  await page.getByText('The shares are encrypted').waitFor()
  await both(page, 'keep-encrypted')
  const kept = await keepAll(page)
  const shares = await Promise.all([1, 2, 3].map((i) => decrypt(i - 1, kept[`Unseal key share ${i}`])))
  check(shares.every((s) => /^[0-9a-f]{66}$/.test(s)), 'what owners find is no share')
  await page.getByRole('button', { name: 'Continue' }).click()
  await page.getByRole('heading', { name: 'Unseal this node' }).waitFor()
  await enterShare(page, 'Key share', shares[2])
  await page.getByText('1 of 2 shares entered').waitFor()
  await enterShare(page, 'Key share', shares[0])
  await page.getByRole('heading', { name: 'Sign in' }).waitFor()
  await signIn(page, await decrypt(0, kept['Initial root token']))
  await page.getByRole('heading', { name: 'Start', level: 1 }).waitFor()
  await joined(shares)
}

/** Another node joins that cluster, and is unsealed with its keys. */
async function joined(shares) {
  const page = await open(process.env.JOINING_NODE + '/')
  await page.getByRole('button', { name: 'Join an existing cluster' }).click()
  const address = page.getByLabel('Node address')
  await address.fill('127.0.0.1:1')
  await page.getByRole('button', { name: 'Join', exact: true }).click()
  await page.getByRole('alert').filter({ hasText: 'full address' }).waitFor()
  await both(page, 'join')
  await address.fill(process.env.PGP_NODE + '/')
  await page.getByRole('button', { name: 'Join', exact: true }).click()
  await page.getByRole('heading', { name: 'Unseal this node' }).waitFor()
  await enterShare(page, 'Key share', shares[1])
  await page.getByText('1 of 2 shares entered').waitFor()
  await enterShare(page, 'Key share', shares[2])
  await page.getByRole('heading', { name: 'Sign in' }).waitFor()
  equal((await api('GET', 'sys/leader', undefined, '', process.env.JOINING_NODE)).leader_address, process.env.PGP_NODE, 'the leader that it follows')
}

/** A node whose configuration names another seal than its cluster has: the present shares open it, and move the cluster to that seal. */
export async function sealMigration() {
  const { url, shares, root } = setting.moving
  const status = async () => (await fetch(`${url}/v1/sys/seal-status`)).json()
  equal([(await status()).type, (await status()).migration], ['shamir', true], 'the seal before')
  const page = await open(url + '/')
  await page.getByRole('heading', { name: 'Move this node to its new seal' }).waitFor()
  await page.getByText('Enter 2 of the 3 unseal key shares').waitFor()
  await both(page, 'seal-migration')
  await enterShare(page, 'Key share', shares[2])
  await page.getByText('1 of 2 shares entered').waitFor()
  await enterShare(page, 'Key share', shares[0])
  await page.getByRole('heading', { name: 'Sign in' }).waitFor()
  await until('it has moved', async () => { const { type, sealed, migration } = await status(); return type === 'static' && !sealed && !migration })
  await signIn(page, root)
  await page.getByRole('link', { name: 'Cluster', exact: true }).click()
  await page.getByRole('tab', { name: 'Seal' }).click()
  await page.getByRole('definition').getByText('static', { exact: true }).waitFor()
  await page.getByText('2 of 3 shares').waitFor() // what opened it until now
  await page.getByRole('heading', { name: 'New recovery keys' }).waitFor()
}

/** An auto seal: recovery shares, signed in at once; sealed on purpose, the recovery shares open it. */
export async function autoUnseal() {
  const node = process.env.AUTO_NODE
  const page = await open(node + '/')
  await page.getByText('unseals automatically with its static seal').waitFor()
  await page.getByLabel('Recovery key shares').fill('3')
  await page.getByLabel('Threshold').fill('2')
  await both(page, 'set-up-auto')
  await page.getByRole('button', { name: 'Create keys' }).click()
  await page.getByRole('heading', { name: 'Save these now' }).waitFor()
  await both(page, 'keep-recovery')
  const kept = await keepAll(page)
  equal(Object.keys(kept), ['Recovery key share 1', 'Recovery key share 2', 'Recovery key share 3', 'Initial root token'], 'what is kept')
  await page.getByRole('button', { name: 'Continue' }).click()
  const root = kept['Initial root token']
  await signIn(page, root)
  await page.getByRole('link', { name: 'Cluster', exact: true }).click()
  await page.getByRole('tab', { name: 'Seal' }).click()
  await page.getByText('2 of 3 shares').waitFor()
  await page.getByRole('heading', { name: 'New recovery keys' }).waitFor()
  await both(page, 'seal-auto')

  await api('PUT', 'sys/seal', {}, root, node)
  await page.getByRole('heading', { name: 'This node is sealed' }).waitFor()
  await both(page, 'sealed-auto')
  await enterShare(page, 'Recovery key share', kept['Recovery key share 1'])
  await page.getByText('1 of 2 shares entered').waitFor()
  await enterShare(page, 'Recovery key share', kept['Recovery key share 3'])
  await page.getByRole('heading', { name: 'Cluster', level: 1 }).waitFor()
  await until('it is unsealed', async () => !(await (await fetch(`${node}/v1/sys/seal-status`)).json()).sealed)
}

/** On Vault's volume the page names the command instead of offering a form. After the import, Vault's root token signs in. */
export async function inPlaceImport() {
  const { url, shares, root } = setting.inPlace
  const page = await open(url + '/')
  await page.getByRole('heading', { name: 'This node has Vault’s data' }).waitFor()
  await eventually(() => page.getByRole('group', { name: 'Run on one node' }).innerText(), 'vault operator import -in-place', 'the command')
  await page.getByText('The command asks for 3 of the 5 unseal keys').waitFor()
  await absent(page.locator('form'), 'forms on the page')
  await both(page, 'vault-data')
  await api('POST', 'sys/storage/import-in-place', { keys: shares }, '', url)
  await page.getByRole('heading', { name: 'Sign in' }).waitFor()
  await signIn(page, root)
  await page.getByRole('link', { name: 'Cluster', exact: true }).waitFor()
}
