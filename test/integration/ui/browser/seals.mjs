// Several seals: setup, health, pending changes, and the page of a node whose seals fail.
import { appendFile, rename } from 'node:fs/promises'
import { join } from 'node:path'
import { absent, both, check, lacksText, open, setting, signIn } from './lib.mjs'
import { enterShare, keepAll } from './setup-variants.mjs'

/** Initializes the node with 2 of 3 shares. The pages must show `before` and `after`. */
async function initialize(node, name, before, after) {
  const page = await open(node.url + '/')
  await page.getByText('unseals automatically with its static seal').waitFor()
  await page.getByText(before).waitFor()
  await page.getByLabel('Recovery key shares').fill('3')
  await page.getByLabel('Threshold').fill('2')
  await both(page, `${name}-set-up`)
  await page.getByRole('button', { name: 'Create keys' }).click()
  await page.getByText(after).waitFor()
  const kept = await keepAll(page)
  await page.getByRole('button', { name: 'Continue' }).click()
  await page.getByRole('heading', { name: 'Sign in' }).waitFor()
  await page.close()
  return kept
}

const loseKeys = (node) => moveKeys(node, '', '.lost')

/** Changes the suffix of both seals' key files, and restarts the node. */
async function moveKeys(node, from, to) {
  for (const name of ['usb', 'nas']) await rename(join(node.keys, name + from), join(node.keys, name + to))
  const response = await fetch(node.restart, { method: 'POST' })
  check(response.ok, `restart: ${await response.text()}`)
}

async function openSealTab(page, root) {
  await signIn(page, root)
  await page.getByRole('heading', { name: 'Health' }).waitFor()
  await page.getByRole('link', { name: 'Cluster', exact: true }).click()
  await page.getByRole('tab', { name: 'Seal' }).click()
}

const row = (page, name, text) => page.getByRole('row').filter({ has: page.getByText(name, { exact: true }) }).filter({ hasText: text })

export async function withShares() {
  const node = setting.multiseal.withShares
  const kept = await initialize(node, 'seals-shares', 'The shares can also decrypt every snapshot, and can unseal a server if its seals fail', 'unseal the cluster and decrypt every snapshot')
  await appendFile(node.config, `seal "static" {\n  name = "spare"\n  current_key_id = "spare"\n  current_key = "${'ab'.repeat(32)}"\n}\n`)
  await loseKeys(node)

  const page = await open(node.url + '/')
  await page.getByText('waiting for a working seal, or for key shares').waitFor()
  await page.getByRole('list', { name: 'Seals' }).getByText('to be added').waitFor()
  await both(page, 'seals-shares-sealed')
  await lacksText(page.locator('body'), node.keys, 'the page shows the path of a key file')
  await enterShare(page, 'Recovery key share', kept['Recovery key share 3'])
  await page.getByText('1 of 2 shares entered').waitFor()
  await enterShare(page, 'Recovery key share', kept['Recovery key share 1'])
  await page.getByRole('heading', { name: 'Sign in' }).waitFor()

  await openSealTab(page, kept['Initial root token'])
  await page.getByText('The recovery keys can unseal a node and decrypt every snapshot.').waitFor()
  await row(page, 'usb', 'bad settings').waitFor()
  await row(page, 'shamir', 'healthy').waitFor()
  await row(page, 'spare', 'to be added').waitFor()
  await page.getByText('vault operator seals apply').waitFor()
  await both(page, 'seals-shares-health')
  await page.setViewportSize({ width: 360, height: 1400 })
  await both(page, 'seals-shares-health-narrow')
}

export async function withoutShares() {
  const node = setting.multiseal.withoutShares
  await loseKeys(node)
  const early = await open(node.url + '/')
  await early.getByRole('form', { name: 'Set up Strongroom' }).getByText('The seal "usb" is unhealthy').waitFor()
  await early.close()
  await moveKeys(node, '.lost', '')
  const kept = await initialize(node, 'seals', 'if the keys of all seals are lost, the data is lost', 'authorize recovery operations')
  await loseKeys(node)

  const page = await open(node.url + '/')
  await page.getByRole('heading', { name: 'This node is waiting to auto-unseal' }).waitFor()
  await page.getByText('The recovery keys cannot unseal the node by themselves').waitFor()
  await absent(page.locator('form'), 'forms that ask for shares in vain')
  await both(page, 'seals-waiting')

  await rename(join(node.keys, 'nas.lost'), join(node.keys, 'nas'))
  await page.getByRole('heading', { name: 'Sign in' }).waitFor({ timeout: 90_000 }) // the pause between retries grows to 30 s
  await openSealTab(page, kept['Initial root token'])
  await page.getByText('The recovery keys cannot decrypt any data.').waitFor()
  await row(page, 'nas', 'healthy').waitFor()
  await row(page, 'usb', 'bad settings').waitFor()
  await page.getByRole('link', { name: 'Strongroom', exact: true }).click()
  await page.getByRole('region', { name: 'Will it come back after a power cut?' }).getByText('"usb"').first().waitFor()
  await both(page, 'seals-start')
}
