// One name for a person, one format for times, and durations in words.
import { api, both, button, enter, equal, eventually, expect, keys, settled, shots } from './lib.mjs'
import { noRawValue } from './raw-output.mjs'

const post = (path, body = {}) => api('POST', `wording/${path}`, body)
const stored = async (path) => (await api('GET', `wording/${path}`)).data
const go = (page, path) => page.evaluate((to) => history.pushState(history.state, '', to), `/ui${path}`)

async function inspect(page, name) {
  await settled(page)
  await noRawValue(page)
  if (!shots) return

  await both(page, name)
  await page.setViewportSize({ width: 360, height: 820 })
  await both(page, `${name}-phone`)
  await page.setViewportSize({ width: 1280, height: 820 })
}

const inNamespace = (step) => async () => {
  await api('POST', 'sys/namespaces/wording', {})
  try {
    await post('sys/mounts/kv', { type: 'kv-v2' })
    await step()
  } finally {
    await api('DELETE', 'sys/namespaces/wording')
  }
}

export const onePerson = inNamespace(async () => {
  const password = 'correct horse'
  await post('sys/policies/acl/editor', { policy: 'path "kv/*" { capabilities = ["create", "read", "list"] }' })
  for (const type of ['userpass', 'ldap']) await post(`sys/auth/${type}`, { type })
  for (const name of ['ada', 'bob']) await post(`auth/userpass/users/${name}`, { password, token_policies: ['editor'] })
  await post('auth/ldap/users/lovelace', { policies: ['editor'] })
  await post('auth/token/create', { display_name: 'userpass-ada', meta: { username: 'ada' }, policies: ['editor'] })

  const { auth: ada } = await post('auth/userpass/login/ada', { password })
  const { auth: bob } = await post('auth/userpass/login/bob', { password })
  await post(`identity/entity/id/${ada.entity_id}`, { name: 'Ada Lovelace' })
  await post('identity/entity-alias', { name: 'lovelace', canonical_id: ada.entity_id, mount_accessor: (await stored('sys/auth'))['ldap/'].accessor })
  await api('POST', 'wording/kv/data/db', { data: { key: 'value' } }, bob.client_token)

  const page = await enter(ada.client_token, '/account?namespace=wording')
  await page.getByText('Signed in as Ada Lovelace').waitFor()
  await expect(page.locator('.user-name'), 'the name in the header').toHaveText('Ada Lovelace', { useInnerText: true })
  await go(page, '/secrets/kv%2F/list/?namespace=wording')
  await page.getByText('bob (userpass)').waitFor() // she may not read his entity
  await inspect(page, 'names-folder')

  const admin = await enter(keys.root, '/policies?tab=access&namespace=wording')
  await admin.getByLabel('Check for').selectOption('everyone')
  await admin.getByLabel('Path', { exact: true }).fill('kv/db')
  await button(admin, 'Check').click()

  const table = admin.getByRole('region', { name: 'Who has access' })
  await admin.getByText('Policies and groups that give access').click()
  for (const summary of await table.locator('summary').all()) await summary.click()

  const rows = admin.getByRole('list', { name: /^(Rules for|Policies and groups)/ }).locator('> li').filter({ hasText: 'editor' })
  const names = () => rows.locator('.break > .badge').evaluateAll((all) => all.map((badge) => `${badge.textContent} ${badge.nextElementSibling.textContent}`).sort())
  await eventually(names, [
    'person Ada Lovelace', 'person Ada Lovelace', 'person bob (userpass)', 'policy editor',
    'token Ada Lovelace', 'token bob (userpass)', 'token token-userpass-ada',
  ], 'who has access')
  await rows.last().scrollIntoViewIfNeeded()
  await inspect(admin, 'names-report')
})

export const durationsAndTimes = inNamespace(async () => {
  await post('kv/data/db', { data: { key: 'value' } })
  await post('kv/metadata/db', { delete_version_after: '2160h', rotate_after: '25h1m1s', expires_at: '2020-01-15T12:00:07Z' })

  const page = await enter(keys.root, '/secrets/kv%2F/show/db?tab=metadata&namespace=wording')
  for (const text of ['90 days', '1 day 1 hour 1 minute 1 second', /^Jan 1\d, 2020, \d\d:\d\d:07$/]) await page.getByText(text, { exact: true }).waitFor()
  await inspect(page, 'names-metadata')

  await button(page, 'Edit').click()
  await expect(page.getByLabel('Delete versions after'), 'the duration in its input').toHaveValue('90d')
  await page.getByLabel('Versions to keep').fill('3')
  const sent = page.waitForRequest((r) => r.method() !== 'GET' && r.url().endsWith('/kv/metadata/db'))
  await button(page, 'Save').click()
  equal((await sent).postDataJSON(), { max_versions: 3 }, 'the write with an untouched duration')

  await button(page, 'Edit').click()
  await page.getByLabel('Delete versions after').fill('30d')
  await button(page, 'Save').click()
  await page.getByText('30 days').waitFor()
  equal((await stored('kv/metadata/db')).delete_version_after, '720h0m0s', 'the stored duration')
})
