// A colleague's first and last day, all by clicking.
import { compareColumns, fillGap } from './compare.mjs'
import { giveAccess } from './grant.mjs'
import { absent, api, enter, equal, keys, nodes, settled } from './lib.mjs'
import { addColleague, openPerson, removeColleague, signInAndEnrol } from './people.mjs'
import { editValue } from './secret-values.mjs'

const namespace = 'company'
const secrets = {
  'billing/dev/db': { password: 'dev-password', port: 5432 },
  'billing/prod/db': { password: 'prod-password' },
  'payroll/bank': { account: 'private' },
}

const stored = async (path) => (await api('GET', `${namespace}/secret/data/${path}`)).data.data
const status = async (token, path) => (await fetch(`${nodes[0]}/v1/${namespace}/${path}`, { headers: { 'X-Vault-Token': token } })).status

async function openFromSecrets(page, ...names) {
  await page.getByRole('navigation', { name: 'Main' }).getByRole('link', { name: 'Secrets' }).click()
  for (const name of names) await page.locator('main').getByRole('link', { name: new RegExp(`^${name}`) }).click()
}

export async function joinsAndLeaves() {
  await api('POST', `sys/namespaces/${namespace}`, {})
  await api('POST', `${namespace}/sys/mounts/secret`, { type: 'kv-v2' })
  for (const [path, data] of Object.entries(secrets)) await api('POST', `${namespace}/secret/data/${path}`, { data })

  const admin = await enter(keys.root, `/secrets?namespace=${namespace}`)
  const password = await addColleague(admin, 'mira')
  await openFromSecrets(admin, 'secret/', 'billing/')
  await admin.getByRole('link', { name: 'prod/' }).waitFor()
  await giveAccess(admin, 'mira', 'Editor')
  await openPerson(admin, 'mira')
  await admin.getByText('Editor of secret/billing/').waitFor()

  const { page: hers, token } = await signInAndEnrol('mira', password, { namespace })
  await openFromSecrets(hers, 'secret/', 'billing/', 'dev/', 'db')
  await editValue(hers, 'password', 'changed by mira')
  equal(await stored('billing/dev/db'), { password: 'changed by mira', port: 5432 }, 'the edited secret')

  await hers.getByRole('tab', { name: 'Versions' }).click()
  await hers.getByRole('cell', { name: 'mira', exact: true }).waitFor()

  await hers.goto(`${nodes[0]}/ui/secrets/secret%2F/list/payroll/?namespace=${namespace}`)
  await hers.getByText('not allowed to list this folder').waitFor()
  await absent(hers.getByText('bank'), 'names from the other folder')
  equal(await status(token, 'secret/data/payroll/bank'), 403, 'her read in the other folder')

  await openFromSecrets(hers, 'secret/', 'billing/')
  await compareColumns(hers, ['dev/', 'prod/'])
  await fillGap(hers, 'port', 'billing/prod/db')
  equal(await stored('billing/prod/db'), { password: 'prod-password', port: 5432 }, 'the secret that had a gap')

  await settled(hers) // a refetch in flight would end her session before the reload
  await removeColleague(admin, 'mira')
  equal(await status(token, 'secret/data/billing/dev/db'), 403, 'her read after the removal')
  await hers.reload()
  await hers.getByText('Your session has ended').waitFor()

  await api('DELETE', `sys/namespaces/${namespace}`)
}
