// "Create" never overwrites what has that name.
import { confirm, watchWrites } from './confirmations.mjs'
import { each, field, openForm, submit, withRecords } from './form-fixtures.mjs'
import { api, both, check, enter, equal, keys, tokenWith } from './lib.mjs'
import { save } from './secrets.mjs'

/** Every create form refuses a name that is taken, and sends nothing. */
export const everyForm = () => withRecords(async (all) => {
  const page = await enter(keys.root)
  page.on('dialog', (d) => void d.accept()) // leaving a form with input
  const sent = watchWrites(page)
  await each(all.filter((r) => r.create), async ({ path, create, typed = 'one', label = 'Name', fill = {}, tick = [] }) => {
    sent.length = 0
    await openForm(page, create)
    await field(page, label).fill(typed)
    for (const [other, text] of Object.entries(fill)) await field(page, other).fill(text)
    for (const name of tick) await page.getByRole('checkbox', { name }).check({ force: true })
    await submit(field(page, label))
    await page.getByRole('alert').filter({ hasText: 'This name is taken' }).waitFor()
    equal(sent, [], 'requests')
    if (/userpass|transit/.test(path)) await both(page, `name-taken-${path.split('/').at(-2)}`)
  })
})

/** A token that may not read users cannot overwrite one by mistake, and can still create one. */
export async function narrowTokens() {
  await api('POST', 'sys/auth/staff', { type: 'userpass' })
  await api('POST', 'auth/staff/users/alice', { password: 'first' })
  const logsIn = (name, password) => api('POST', `auth/staff/login/${name}`, { password }, '').then(() => true, () => false)
  const form = async (capabilities) => {
    const page = await enter(await tokenWith({ 'auth/staff/users/*': capabilities, 'sys/internal/specs/openapi': ['read'] }), '/auth/staff/users/create')
    await field(page, 'Password').fill('second')
    const create = async (name) => {
      await field(page, 'Name').fill(name)
      await submit(field(page, 'Name'))
    }
    return { page, create }
  }
  for (const [fresh, capabilities] of Object.entries({ lists: ['create', 'update', 'list'], creates: ['create'] })) {
    const { page, create } = await form(capabilities)
    await create('Alice')
    await page.getByRole('alert').filter({ hasText: 'This name is taken' }).waitFor()
    await create('alice/password')
    await page.getByRole('alert').filter({ hasText: 'A name cannot contain “/”' }).waitFor()
    await create(fresh)
    await page.getByText(`${fresh} saved.`).waitFor()
    check(await logsIn(fresh, 'second'), `${capabilities} created no user`)
    await page.close()
  }
  const { page, create } = await form(['create', 'update'])
  await create('Alice')
  await page.getByRole('alertdialog', { name: 'Overwrite Alice if it exists?' }).waitFor()
  await both(page, 'name-unchecked')
  await confirm(page, 'Cancel')
  await create('blind')
  await confirm(page, 'Create or overwrite', 'blind')
  await page.getByText('blind saved.').waitFor()
  equal([await logsIn('blind', 'second'), await logsIn('alice', 'first')], [true, true], 'the logins of the new user and of alice')
  await api('DELETE', 'sys/auth/staff')
  await api('DELETE', 'sys/policies/acl/creator')
}

/** Policies and KV version 1 secrets are not overwritten by a token that may not list or read them. */
export async function unlisted() {
  await api('POST', 'sys/mounts/drop', { type: 'kv' })
  await api('POST', 'drop/one', { theirs: '1' })
  const token = await tokenWith({ 'drop/*': ['create'], 'sys/policies/acl/*': ['create', 'read', 'update'] })
  const policies = await enter(token, '/policies/create')
  await field(policies, 'Name').fill('Creator')
  await submit(field(policies, 'Name'))
  await policies.getByRole('alert').filter({ hasText: 'This name is taken' }).waitFor()
  const page = await enter(token, '/secrets/drop%2F/create/')
  await page.getByLabel('Path').fill('one')
  await page.getByLabel('Key 1').fill('mine')
  await save(page)
  await page.getByRole('dialog').getByText('This name is taken').waitFor()
  await page.getByRole('button', { name: 'Back' }).click()
  await page.getByLabel('Path').fill('two')
  await save(page)
  await page.getByText('two saved.').waitFor()
  equal([(await api('GET', 'drop/one')).data, (await api('GET', 'drop/two')).data], [{ theirs: '1' }, { mine: '' }], 'the secrets')
  await api('DELETE', 'sys/mounts/drop')
  await api('DELETE', 'sys/policies/acl/creator')
}

/** Adding an alias does not take it away from another entity. */
export async function alias() {
  await api('POST', 'sys/auth/aliased', { type: 'userpass' })
  const { accessor } = (await api('GET', 'sys/auth/aliased')).data
  const [owner, other] = await Promise.all(['owner', 'other'].map(async (name) => (await api('POST', 'identity/entity', { name })).data.id))
  await api('POST', 'identity/entity-alias', { name: 'ada', mount_accessor: accessor, canonical_id: owner })
  const page = await enter(keys.root, `/identity/entity/${other}?tab=settings`)
  await page.getByRole('button', { name: 'Add an alias' }).click()
  await page.getByRole('dialog').getByLabel('Auth method', { exact: true }).selectOption(accessor)
  await field(page, 'Name in the auth method').fill('Ada')
  await submit(field(page, 'Name in the auth method'))
  await page.getByRole('alert').filter({ hasText: 'This name is taken' }).waitFor()
  equal((await api('GET', `identity/entity/id/${owner}`)).data.aliases.map((a) => a.name), ['ada'], 'the aliases of the owner')
  for (const id of [owner, other]) await api('DELETE', `identity/entity/id/${id}`)
  await api('DELETE', 'sys/auth/aliased')
}

/** A new secret does not go where another one is. */
export async function secretPath() {
  await api('POST', 'secret/data/taken', { data: { theirs: '1' } })
  const page = await enter(keys.root, '/secrets/secret%2F/create/')
  await page.getByLabel('Path').fill('taken')
  await page.getByLabel('Key 1').fill('mine')
  await page.getByLabel('Value 1').fill('2')
  await save(page)
  const dialog = page.getByRole('dialog', { name: 'This path is taken' })
  await dialog.waitFor()
  await both(page, 'taken')
  await dialog.getByRole('button', { name: 'Choose another path' }).click()
  await page.getByLabel('Path').fill('not-taken')
  await save(page)
  await page.getByRole('heading', { name: 'not-taken', level: 1 }).waitFor()
  equal((await api('GET', 'secret/data/taken')).data.data, { theirs: '1' }, 'the other secret')
}
