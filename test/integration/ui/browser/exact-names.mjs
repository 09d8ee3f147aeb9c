// A name stays exactly as it is in links, dialogs, policies and commands, and a reader can see what is in it.
import { giveAccess } from './grant.mjs'
import { api, both, button, enter, equal, eventually, expect, keys, nodes, settled, tokenWith } from './lib.mjs'
import { addColleague, signInAndEnrol } from './people.mjs'

const encode = (path) => path.split('/').map(encodeURIComponent).join('/')
const list = async (path) => (await api('GET', `${encode(path)}?list=true`)).data.keys
const heading = (page) => page.getByRole('heading', { level: 1 })
const rows = (page) => page.locator('.keys li')

/** Names that differ only in what URLs or eyes tend to lose. Each contains only what KV accepts. */
function awkwardNames(seed, count) {
  let state = seed
  const pick = (from) => {
    state = (state * 48271) % 2147483647
    return from[state % from.length]
  }

  const parts = [' ', ' ', '.', '..', '%', '%20', '%2F', '%2e', '?', '#', '\\', '$x', '"', '\u0430', 'a', '\u00e9', 'e\u0301', '\u212a', '\u3164']
  const names = new Set(['db', 'db ', ' db', 'db\u3164', 'db%20'])
  while (names.size < count) names.add(`${pick([...parts, ''])}db${pick(parts)}${pick([' ', ''])}`)
  return [...names]
}

/** Each secret's only key is the hex of its path, so that a page shows which secret it has read. */
const keyOf = (path) => `is-${Buffer.from(path).toString('hex')}-end`
const store = (mount, path) => api('POST', encode(`${mount}/data/${path}`), { data: { [keyOf(path)]: 'x' } })
const shows = (page, path) => expect(page.locator('main'), JSON.stringify(path)).toContainText(keyOf(path))

async function openRow(page, folder, name) {
  const names = await list(folder)
  await expect(rows(page)).toHaveCount(names.length)
  await rows(page).nth(names.indexOf(name)).getByRole('link').first().click()
}

async function choose(page, entry) {
  await button(page, 'More about this secret').click()
  await page.getByRole('menuitem', { name: entry }).click()
}

/** Opens, reloads and deletes each secret of a folder. */
export async function secrets() {
  const [mount, folder, names] = ['exact %?#', ' a%2F ', awkwardNames(104, 12)]
  const metadata = `${mount}/metadata/${folder}`
  await api('POST', `sys/mounts/${encode(mount)}`, { type: 'kv-v2' })
  for (const name of names) await store(mount, `${folder}/${name}`)

  const page = await enter(keys.root, `/secrets/${encodeURIComponent(`${mount}/`)}/list/`)
  await openRow(page, `${mount}/metadata`, `${folder}/`)
  await expect(rows(page).filter({ hasText: 'db<U+3164>' }).first()).toBeVisible()
  await expect(page.getByRole('checkbox', { name: 'Select db␣', exact: true })).toBeVisible()
  await both(page, 'exact-names')

  // "db" stays, because a damaged name would most likely reach it.
  for (const name of names.slice(1)) {
    const before = await list(metadata)
    await openRow(page, metadata, name)
    await shows(page, `${folder}/${name}`)
    await page.reload()
    await shows(page, `${folder}/${name}`)

    await choose(page, 'Delete all versions…')
    const field = page.getByLabel(/^Type .* to confirm/)
    await field.fill('db')
    await expect(button(page, 'Delete')).toBeDisabled()

    const label = await field.evaluate((input) => input.labels[0].innerText)
    await field.fill(/^Type (.*) to confirm$/.exec(label)[1].replaceAll('␣', ' '))
    if (name === 'db ') {
      await expect(page.locator('h1 .invisible')).toHaveCount(1)
      await both(page, 'exact-names-confirm')
    }
    await button(page, 'Delete').click()
    await eventually(() => list(metadata), before.filter((other) => other !== name), `the folder without ${JSON.stringify(name)}`)
  }
}

/** Grants, tabs, history, search, copies and commands of "db ", beside "db". */
export async function actions() {
  await api('POST', 'sys/mounts/twins', { type: 'kv-v2' })
  for (const path of ['db', 'db ', ' team /db ']) await store('twins', path)
  await api('POST', 'identity/group', { name: 'twins' })

  const page = await enter(keys.root, '/secrets/twins%2F/list/')
  await openRow(page, 'twins/metadata', 'db ')
  await page.getByRole('tab', { name: 'Access' }).click()
  const policy = await giveAccess(page, 'twins (group)', 'Viewer')
  const token = (await api('POST', 'auth/token/create', { policies: [policy] })).auth.client_token
  const { data } = await api('POST', 'sys/capabilities', { token, paths: ['twins/data/db', 'twins/data/db '] })
  equal([data['twins/data/db'], data['twins/data/db ']], [['deny'], ['read']], 'the grant')

  await page.getByRole('tab', { name: 'Use it' }).click()
  await expect(page.getByRole('group', { name: 'HTTP API' })).toContainText('/v1/twins/data/db%20')
  await expect(page.getByRole('group', { name: 'Command line' })).toContainText("kv get -mount=twins 'db /.'")

  await page.getByRole('combobox', { name: 'Global search' }).fill('twins team')
  await page.getByRole('option', { name: /team \/db/ }).click()
  await shows(page, ' team /db ')
  await page.goBack()
  await page.getByRole('tab', { name: 'Data', exact: true }).click()
  await shows(page, 'db ')
  await page.goForward()
  await shows(page, ' team /db ')

  await choose(page, 'Copy or move…')
  await expect(button(page.getByRole('dialog'), 'Copy').last()).toBeDisabled()
  await page.getByLabel('New path').fill(' team /copy ')
  await page.keyboard.press('Enter')
  await eventually(() => list('twins/metadata/ team '), ['copy ', 'db '], 'the folder with the copy')
  await expect(heading(page)).toHaveText('copy')
  await both(page, 'exact-names-crumbs')

  await page.getByRole('navigation', { name: 'Where this is' }).getByRole('link', { name: 'team' }).click()
  await page.getByRole('link', { name: 'Create secret' }).click()
  await page.getByLabel('Path', { exact: true }).fill(' team /new ')
  await page.getByLabel('Key 1', { exact: true }).fill('k')
  await button(page, 'Review and save').click()
  await button(page.getByRole('dialog'), 'Save').click()
  await eventually(() => list('twins/metadata/ team '), ['copy ', 'db ', 'new'], 'the folder with the new secret')

  const reader = await enter(await tokenWith({ 'twins/data/*': ['read'] }, 'twins-reader'), '/secrets/twins%2F/list/')
  await reader.getByLabel('Path of the secret').fill('db ')
  await button(reader, 'Open').click()
  await shows(reader, 'db ')
  await reader.goBack()
  await reader.getByLabel('Path of the secret').fill('other/../db')
  await button(reader, 'Open').click()
  await expect(reader.getByRole('alert')).toContainText('A browser cannot open “other/../db”')

  await page.goto(`${nodes[0]}/ui/vault/secrets/twins/show/db%20`)
  await shows(page, 'db ')

  await page.goto(`${nodes[0]}/ui/secrets/twins%2F/readers/db%20`)
  await expect(page.locator('.page-head .invisible')).toHaveCount(1)
  await page.goBack()

  await page.getByRole('link', { name: 'twins/' }).click()
  await page.getByRole('checkbox', { name: 'Select db␣' }).check()
  await button(page, 'Delete all versions…').click()
  await page.getByLabel('Type delete to confirm').fill('delete')
  await button(page, 'Delete').click()
  await eventually(() => list('twins/metadata'), [' team /', 'db'], 'the mount after deleting the selection')
}

/** A form saves the record that it opened, and a namespace need not be ASCII. */
export async function records() {
  const policy = (length) => `length = ${length}\nrule "charset" { charset = "abc" }\n`
  for (const name of ['twin', 'twin ']) {
    await api('POST', encode(`sys/quotas/rate-limit/${name}`), { path: `sys/${name.length}`, rate: 1000 })
    await api('POST', encode(`sys/policies/password/${name}`), { policy: policy(8) })
  }

  const page = await enter(keys.root, '/quotas')
  await page.getByRole('button', { name: 'twin', exact: true }).filter({ has: page.locator('.invisible') }).click()
  await page.getByRole('dialog').getByLabel('Rate', { exact: true }).fill('2000')
  await button(page, 'Save').click()
  const rates = () => Promise.all(['twin', 'twin%20'].map(async (name) => (await api('GET', `sys/quotas/rate-limit/${name}`)).data.rate))
  await eventually(rates, [1000, 2000], 'the rates')
  for (const name of ['twin', 'twin%20']) await api('DELETE', `sys/quotas/rate-limit/${name}`)

  await page.goto(`${nodes[0]}/ui/policies/passwords/edit/twin%20`)
  await button(page, 'Delete').click()
  await page.getByLabel('Type twin␣ to confirm').fill('twin ')
  await button(page.getByRole('alertdialog'), 'Delete').click()
  await eventually(async () => (await list('sys/policies/password')).filter((name) => name.startsWith('twin')), ['twin'], 'the password policies')

  await api('POST', encode('sys/namespaces/büro'), {})
  await api('POST', encode('büro/sys/mounts/akten'), { type: 'kv-v2' })
  await page.goto(`${nodes[0]}/ui/secrets?namespace=${encode('büro')}`)
  await expect(page.getByRole('link', { name: 'akten/' })).toBeVisible()
}

/** JavaScript and Go lower these names differently. Signing in must find the user, and the entity that needs a second factor. */
export async function people() {
  const namespace = 'folded'
  await api('POST', `sys/namespaces/${namespace}`, {})
  const page = await enter(keys.root, `/secrets?namespace=${namespace}`)

  for (const name of ['İpek', 'ΟΔΥΣ']) {
    const password = await addColleague(page, name)
    await expect(heading(page)).toHaveText(name)
    await settled(page)

    const person = await signInAndEnrol(name, password, { namespace })
    const { entity_id } = (await api('GET', `${namespace}/auth/token/lookup-self`, undefined, person.token)).data
    equal((await api('GET', `${namespace}/identity/entity/id/${entity_id}`)).data.name, name, 'the entity of the login')
    await person.page.close()
  }
}
