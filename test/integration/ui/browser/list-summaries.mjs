// Lists show policies and bindings, people have names, and tokens can be filtered.
import { api, both, check, enter, equal, eventually, keys, lacksText, tokenWith } from './lib.mjs'
import { adaToken, password, withSampleData } from './sample-data.mjs'

const go = (page, path) => page.evaluate((to) => history.pushState(history.state, '', to), '/ui' + path)
const rows = async (page) => (await page.locator('tbody tr:visible').allInnerTexts()).map((text) => text.replace(/\s+/g, ' ').trim())
const unavailable = (route) => route.fulfill({ status: 503, json: { errors: ['no leader'] } })

async function wideAndNarrow(page, name) {
  await both(page, name)
  await page.setViewportSize({ width: 360, height: 720 })
  await both(page, `small-${name}`, { rules: false })
  await page.setViewportSize({ width: 1280, height: 820 })
}

export const roles = withSampleData(async () => {
  const token_policies = ['shop']
  const jwt = { role_type: 'jwt', user_claim: 'sub', bound_audiences: ['ci'], bound_claims: { repo: '<b>web</b>' }, token_policies }
  const { certificate } = (await api('GET', 'pki/cert/ca')).data
  const page = await enter(keys.root, '/')
  for (const [type, list, body, expected] of [
    ['kubernetes', 'role', { bound_service_account_names: ['web', 'jobs'], bound_service_account_namespaces: ['prod'], token_policies, token_ttl: '1h' }, 'service accounts web jobs namespaces prod 1 hour'],
    ['jwt', 'role', jwt, 'audiences ci claims repo=<b>web</b> default'],
    ['approle', 'role', { token_policies, secret_id_bound_cidrs: ['10.0.0.0/8'] }, 'a secret ID login from 10.0.0.0/8 default'],
    ['cert', 'certs', { token_policies, certificate, allowed_common_names: ['web'] }, 'common names web default'],
    ['ldap', 'users', { policies: 'shop', groups: 'dev,ops' }, 'dev ops'],
    ['github', 'map/teams', { value: 'shop,web' }, 'web'],
  ]) {
    await api('POST', 'sys/auth/listed', { type })
    try {
      await api('POST', `auth/listed/${list}/app`, body)
      await page.goto(new URL(`/ui/auth/listed?tab=${list}`, page.url()).href)
      await eventually(() => rows(page), [`app shop ${expected}`], `the list of ${type}`)
      if (type === 'kubernetes') await wideAndNarrow(page, 'role-list')
    } finally {
      await api('DELETE', 'sys/auth/listed')
    }
  }
  await go(page, '/secrets/database%2F/list/')
  await eventually(async () => (await rows(page)).sort(), ['reader shop 1 hour', 'shop postgresql-database-plugin reader'], 'the lists of an engine')
  await wideAndNarrow(page, 'engine-lists')

  // A user who could not be read must not look like one without policies.
  for (const name of ['alan', 'grace']) await api('POST', `auth/userpass/users/${name}`, { password })
  const narrow = await enter(await tokenWith({ 'auth/userpass/users': ['list'], 'auth/userpass/users/a*': ['read'] }), '/')
  await narrow.route('**/v1/auth/userpass/users/alan', unavailable)
  await go(narrow, '/auth/userpass')
  await eventually(() => rows(narrow), ['ada payments any address default', 'alan' + ' failed to load'.repeat(3), 'grace' + ' no access'.repeat(3)], 'the users')
})

export const people = withSampleData(async () => {
  const post = (path, body = {}) => api('POST', `named/${path}`, body)
  await post('sys/auth/staff', { type: 'userpass' })
  await post('auth/staff/users/ada', { password })
  const { entity_id } = (await post('auth/staff/login/ada', { password })).auth
  await adaToken('named/')
  await post('sys/auth/approle', { type: 'approle' })
  await post('auth/approle/role/ci', { role_id: 'an-id' })
  await post('auth/approle/login', { role_id: 'an-id', secret_id: (await post('auth/approle/role/ci/secret-id')).data.secret_id })
  const group = (await post('identity/group', { name: 'finance', policies: ['payments'], member_entity_ids: [entity_id] })).data.id

  const page = await enter(keys.root, '/identity?tab=entity&namespace=named')
  await eventually(() => page.locator('tbody a').allInnerTexts(), ['ada (staff)', 'ada (userpass)', 'ci (approle)'], 'the entities')
  await wideAndNarrow(page, 'people')
  await page.getByRole('link', { name: 'ada (staff)' }).click()
  await page.getByRole('heading', { name: 'ada (staff)', level: 1 }).waitFor()
  await page.getByRole('tab', { name: 'Settings' }).click()
  await page.getByLabel('Metadata', { exact: true }).fill('floor=2')
  await page.getByRole('button', { name: 'Save', exact: true }).click()
  await page.getByText('Saved.').waitFor()
  equal((await api('GET', `named/identity/entity/id/${entity_id}`)).data.name, `entity_${entity_id.slice(0, 8)}`, 'the stored name')
  for (const [name, path] of Object.entries({ members: `/identity/group/${group}?`, holders: '/secrets/secret%2F/show/teams/payments/stripe?tab=access&', owners: '/tokens?tab=list&' })) {
    await page.goto(new URL(`/ui${path}namespace=named`, page.url()).href)
    await page.getByText('ada (staff)').first().waitFor()
    await lacksText(page.locator('main'), /entity_[0-9a-f]{8}/, `generated names among the ${name}`)
    await wideAndNarrow(page, `people-${name}`)
  }
  await page.getByLabel('Filter by policy').fill('payments') // one has it through the group
  await page.getByText('2 matches in all 3 tokens.').waitFor()
}, ['named'])

export async function tokens() {
  await api('POST', 'sys/namespaces/crowd', {})
  const create = async (_, i) => [(await api('POST', 'crowd/auth/token/create', { display_name: `job-${i}-x`, policies: [`team-${i}-x`], ttl: '1h' })).auth.accessor, i]
  const numbers = new Map(await Promise.all(Array.from({ length: 90 }, create)))
  const last = (await api('GET', 'crowd/auth/token/accessors?list=true')).data.keys.at(-1)
  const page = await enter(keys.root, '/tokens?tab=lookup&namespace=crowd')
  let running = 0, peak = 0, failing = last
  await page.route('**/v1/auth/token/lookup-accessor', async (route) => {
    if (route.request().postDataJSON().accessor === failing) return unavailable(route)
    peak = Math.max(peak, ++running)
    const response = await route.fetch()
    running--
    await route.fulfill({ response })
  })
  await page.getByRole('tab', { name: 'All tokens' }).click()
  await page.getByText('Showing 25 of at least 40 tokens.').waitFor()
  await page.getByLabel('Filter by policy').fill(`team-${numbers.get(last)}-x`)
  await page.getByText('0 matches in the 89 tokens checked so far. There may be more.').waitFor()
  await page.getByText('The result is incomplete: 1 token could not be read.').waitFor()
  await wideAndNarrow(page, 'tokens-incomplete')
  failing = ''
  await page.getByRole('button', { name: 'Try again' }).click()
  await page.getByText('1 match in all 90 tokens.').waitFor()
  await page.getByLabel('Filter by policy').fill('')
  await page.getByLabel('Filter by name').fill(`JOB-${numbers.get(last)}-x`)
  await page.getByText('1 match in all 90 tokens.').waitFor()
  check(peak <= 4, `${peak} lookups ran at once`)

  await page.getByRole('button', { name: last }).click()
  await page.getByRole('button', { name: 'Revoke…' }).click()
  await page.getByRole('alertdialog').getByRole('button', { name: 'Revoke' }).click()
  await page.getByRole('tab', { name: 'All tokens' }).click()
  await page.getByText('0 matches in all 89 tokens.').waitFor()
  await api('DELETE', 'sys/namespaces/crowd')
}
