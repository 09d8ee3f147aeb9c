// A link opens the same thing for somebody else, and a snippet reads the same secret. Vault's URLs work, and unknown ones say so.
import { execFile } from 'node:child_process'
import { dirname } from 'node:path'
import { promisify } from 'node:util'
import { api, both, check, enter, eventually, expect, keys, nodes, open, signIn } from './lib.mjs'
import { adaToken, withSampleData } from './sample-data.mjs'

const secret = '/secrets/secret%2F/show/teams/payments/stripe'

async function showsValue(page, value, what) {
  await page.getByRole('button', { name: 'Show key', exact: true }).click()
  await expect(page.locator('.pairs .value'), what).toHaveText(value)
}

export async function run(command, cwd) {
  const env = { PATH: `${dirname(process.env.VAULT_BIN)}:${process.env.PATH}`, HOME: process.env.HOME, VAULT_ADDR: nodes[0], VAULT_TOKEN: keys.root }
  return (await promisify(execFile)('sh', ['-c', command], { env, cwd })).stdout
}

export const shared = withSampleData(async () => {
  await api('POST', 'team-a/secret/data/teams/payments/stripe', { data: { key: 'of-team-a' } })
  const page = await enter(keys.root, '/secrets')
  await page.getByRole('button', { name: 'Namespace root' }).click()
  await page.getByRole('menuitem', { name: 'team-a' }).click()
  await page.waitForURL(/namespace=team-a/)
  for (const name of ['secret/', 'teams/', 'payments/', 'stripe']) await page.getByRole('link', { name, exact: true }).click()
  await showsValue(page, 'of-team-a', 'the value')
  await page.getByRole('tab', { name: 'Use it' }).click()
  const snippet = (name) => page.getByRole('group', { name, exact: true }).innerText()
  for (const name of ['Command line', 'HTTP API']) check((await run(await snippet(name))).includes('of-team-a'), `the snippet "${name}" reads another secret`)
  await page.getByLabel('Kubernetes namespace').fill('shop')
  await page.getByLabel('Server address').fill('http://vault.vault:8200')
  await expect(page.getByRole('group', { name: 'VaultSecret manifest', exact: true }), 'the manifest').toHaveText(/\n {4}namespace: 'team-a'\n/, { useInnerText: true })
  await both(page, 'use-in-a-namespace')

  // Another browser signs in at the same URL.
  const other = await open(page.url())
  await signIn(other, keys.root)
  await other.getByRole('tab', { name: 'Use it', selected: true }).waitFor()
  await other.getByRole('tab', { name: 'Data', exact: true }).click()
  await showsValue(other, 'of-team-a', 'the value behind a shared link')

  await other.getByRole('button', { name: 'More about this secret' }).click()
  await other.getByRole('menuitem', { name: 'Share once…' }).click()
  await other.getByRole('button', { name: 'Create link' }).click()
  const recipient = await open(await other.getByRole('group', { name: 'Link' }).innerText())
  await recipient.getByRole('button', { name: 'Open secret' }).click()
  await showsValue(recipient, 'of-team-a', 'the value behind a one-time link')

  await showsValue(await enter(keys.root, '/vault/secrets/secret/kv/teams%2Fpayments%2Fstripe/details?namespace=team-a'), 'of-team-a', 'the value behind a link to Vault')
  await page.goto(`${nodes[0]}/ui${secret}`)
  await showsValue(page, 'sk_first', 'the value behind a link without a namespace')

  // A link to a namespace that the token cannot enter never shows the secret of the same name in its own.
  const outsider = await enter(await adaToken(), `${secret}?namespace=team-a`)
  await outsider.getByText(/This link is for the namespace team-a|There is no such engine/).waitFor()

  for (const malformed of ['team-a,', '日本']) {
    await page.goto(`${nodes[0]}/ui/?namespace=${malformed}`)
    await page.getByText(`This link is for the namespace ${malformed}`).waitFor()
  }
  await page.getByRole('link', { name: 'Go to the root namespace' }).click()

  await page.getByRole('link', { name: 'Cluster', exact: true }).click()
  await page.getByRole('tab', { name: 'Snapshots' }).click()
  await page.reload()
  await page.getByRole('tab', { name: 'Snapshots', selected: true }).waitFor()
}, ['', 'team-a'])

/** An address that leads nowhere says so, and leads on. */
export async function notFound() {
  const page = await open(nodes[0] + '/ui/nothing/here')
  await page.getByRole('heading', { name: 'Page not found' }).waitFor()
  await both(page, 'nowhere')
  await page.getByRole('link', { name: 'Go to secrets' }).click()
  await page.getByRole('heading', { name: 'Sign in' }).waitFor()
}

/** Links that people have of Vault's own UI, and addresses of what is not there. */
export async function vaultUrls() {
  await api('POST', 'secret/data/app/config', { data: { a: 'b' } })
  const page = await enter(keys.root, '/vault/secrets/secret/kv/app%2Fconfig/details')
  await page.getByRole('heading', { name: 'config', level: 1 }).waitFor()
  await eventually(() => page.title(), 'config · Strongroom', 'the title')
  const missing = await enter(keys.root, '/auth/none/users/edit/ann')
  await missing.getByText('There is no auth method at none/').waitFor()
  const out = await open(nodes[0] + '/ui/vault/auth?with=userpass')
  await out.getByLabel('Username').waitFor()
}
