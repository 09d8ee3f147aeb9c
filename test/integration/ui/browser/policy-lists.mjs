// The list of policies says what each covers and who uses it, and forms choose policies with chips.
import { chips, click, look, withNamespace } from './form-lib.mjs'
import { absent, api, axe, enter, equal, eventually, expect, keys, settled } from './lib.mjs'

const rule = (path, ...capabilities) => `path "${path}" { capabilities = ${JSON.stringify(capabilities)} }\n`
const cells = async (page, name) => {
  const row = page.getByRole('row').filter({ has: page.getByRole('link', { name, exact: true }) })
  return (await row.getByRole('cell').allInnerTexts()).slice(1).map((text) => text.replace(/\s+/g, ' ').trim())
}
const requests = (page) => page.evaluate(() => performance.getEntriesByType('resource').map((e) => ({ url: e.name, status: e.responseStatus })))

export const pathsAndHolders = () => withNamespace('usage', async () => {
  const post = (path, body) => api('POST', `usage/${path}`, body)
  await post('sys/policies/acl/billing', { policy: rule('secret/data/billing/*', 'read', 'update') + rule('secret/data/billing/bank', 'read', 'deny') })
  await post('sys/policies/acl/old', { policy: rule('old/*', 'read') })
  await post('sys/policies/acl/viewer', { policy: rule('sys/policies/acl', 'list') + rule('sys/policies/acl/old', 'read') })
  for (const type of ['userpass', 'approle']) await post(`sys/auth/${type}`, { type })
  await post('auth/userpass/users/ada', { password: 'correct horse', token_policies: ['billing'] })
  const { entity_id, accessor } = (await post('auth/userpass/login/ada', { password: 'correct horse' })).auth
  await post(`identity/entity/id/${entity_id}`, { name: 'Ada Lovelace' })
  await post('auth/approle/role/ci', { token_policies: ['billing'] })
  await post('identity/group', { name: 'finance', policies: ['billing'] })
  const viewer = (await post('auth/token/create', { policies: ['viewer'] })).auth

  const page = await enter(keys.root, '/policies?namespace=usage')
  const billing = ['secret/data/billing/bank deny secret/data/billing/* read, update', 'finance group ci (approle) role Ada Lovelace']
  await eventually(() => cells(page, 'billing'), billing, 'a policy with holders')
  await eventually(() => cells(page, 'old'), ['old/* read', 'unused'], 'an unused policy')
  await eventually(async () => (await cells(page, 'viewer'))[1], 'In use', 'a policy that only a token has')
  await settled(page)
  equal((await requests(page)).filter(({ url }) => url.includes('sys/access/')).length, 1, 'reports')
  await look(page, 'policy-list')

  await page.route('**/role/ci', (route) => route.fulfill({ status: 503, json: { errors: ['refused by the test'] } }))
  await page.goto(new URL('/ui/policies/edit/billing?namespace=usage', page.url()).href)
  await page.getByText('could not be checked').waitFor()
  await page.unroute('**/role/ci')
  await click(page, 'button', 'Check again')
  await expect(page.getByRole('list', { name: 'Used by' }).getByRole('listitem'), 'holders').toHaveCount(3)
  await look(page, 'policy-holders')

  await click(page, 'link', 'Tokens and leases')
  await page.getByRole('cell', { name: 'Ada Lovelace', exact: true }).waitFor()

  const adasToken = page.getByRole('row', { name: 'Ada Lovelace' }).getByRole('button')
  const input = page.getByRole('form', { name: 'Look up' }).getByRole('textbox')
  await adasToken.click()
  await input.fill(viewer.accessor)
  await click(page, 'button', 'Look up')
  await click(page, 'tab', 'All tokens')
  await adasToken.click()
  await expect(input, 'the accessor above the token that Revoke acts on').toHaveValue(accessor)

  const narrow = await enter(viewer.client_token, '/policies?namespace=usage')
  await eventually(() => cells(narrow, 'old'), ['old/* read', 'Unknown'], 'an unused policy, without the review')
  await eventually(() => cells(narrow, 'billing'), ['You may not read this policy', 'Unknown'], 'an unreadable policy')
  await settled(narrow)
  equal((await requests(narrow)).filter(({ status }) => status === 403), [], 'refused requests')

  await Promise.all(Array.from({ length: 200 }, (_, i) => post(`auth/token/roles/job-${i}`, { allowed_policies: ['old'] })))
  await click(page, 'link', 'Policies')
  await page.getByText('reads 204 records').waitFor()
  await click(page, 'button', 'Find who')
  await page.getByText('and 197 more').waitFor()
})

export const chooseWithChips = () => withNamespace('chips', async () => {
  for (const name of ['app-admin', 'billing', 'deploy']) await api('POST', `chips/sys/policies/acl/${name}`, { policy: rule('auth/token/create', 'update') })
  const created = async (page) => {
    const [response] = await Promise.all([page.waitForResponse('**/auth/token/create'), click(page, 'button', 'Create token')])
    return (await response.json()).auth.policies
  }

  const page = await enter(keys.root, '/tokens?tab=create&namespace=chips')
  const input = page.getByRole('combobox', { name: 'Policies' })
  await input.pressSequentially('app')
  await page.getByRole('option', { name: 'app-admin' }).hover()
  await input.press('Enter')
  await eventually(() => chips(input), ['app'], 'Enter without a selection')
  await page.getByText('There is no policy called app yet').waitFor()

  for (const key of ['d', 'ArrowDown', 'Tab']) await input.press(key)
  await eventually(() => chips(input), ['app', 'default'], 'Tab on a suggestion')

  for (const key of ['Backspace', 'b', 'ArrowDown', 'Enter']) await input.press(key)
  await input.click()
  await axe(page, 'suggested policies')
  await look(page, 'policy-chips')
  await click(page, 'option', 'deploy')
  await page.evaluate(() => navigator.clipboard.writeText('Billing, on call\nlater'))
  await input.press('ControlOrMeta+v')
  await eventually(() => chips(input), ['app', 'billing', 'deploy', 'on call', 'later'], 'after pasting')

  await input.press('Backspace')
  for (const name of ['app', 'on call']) await click(page, 'button', `Remove ${name}`)
  await input.pressSequentially('app-a') // its warning appears during the click, and moves the button
  equal(await created(page), ['app-a', 'billing', 'default', 'deploy'], 'with text that is not a chip yet')

  const { auth } = await api('POST', 'chips/auth/token/create', { policies: ['billing', 'deploy'] })
  const narrow = await enter(auth.client_token, '/tokens?namespace=chips')
  await narrow.getByRole('tab', { name: 'Look up', selected: true }).waitFor()
  await click(narrow, 'tab', 'Create a token')
  await narrow.getByLabel('Policies').fill('deploy')
  await absent(narrow.getByText('There is no policy'), 'warnings without list')
  equal(await created(narrow), ['default', 'deploy'], 'without list')
})
