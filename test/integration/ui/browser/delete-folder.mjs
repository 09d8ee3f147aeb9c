// Deleting a folder deletes only the secrets that the dialog counted.
import { confirm } from './confirmations.mjs'
import { absent, api, both, button, enter, equal, eventually, expect, keys, signIn, tokenWith } from './lib.mjs'

const dialog = (page) => page.getByRole('alertdialog')
const put = (path) => api('POST', `razed/data/${path}`, { data: { key: 'value' } })
const scan = async (path) => (await api('GET', `${path}?scan=true`)).data.keys

async function choose(page, entry) {
  await button(page, 'More about this folder').click()
  await page.getByRole('menuitem', { name: entry }).click()
}

const withMount = (step) => async () => {
  await api('POST', 'sys/mounts/razed', { type: 'kv-v2' })
  try {
    await step()
  } finally {
    await api('DELETE', 'sys/mounts/razed')
    await api('DELETE', 'sys/policies/acl/razed')
  }
}

export const onlyCounted = withMount(async () => {
  await Promise.all(['old', 'older/a', 'old/a', 'old/deep/b%20%231%20', 'old/edited', 'old/labelled', 'old/recreated', 'old/locked', 'old/hidden/c'].map(put))
  const token = await tokenWith({
    'razed/metadata/*': ['list', 'read', 'delete'],
    'razed/metadata/old/locked': ['read'],
    'razed/metadata/old/hidden/*': ['delete'],
  }, 'razed')

  const page = await enter(token, '/secrets/razed%2F/list/old/')
  await choose(page, 'Delete folder…')
  await expect(dialog(page)).toContainText('This deletes 5 secrets with all versions and metadata. It cannot be undone.')
  await expect(dialog(page)).toContainText(/not allowed to delete it:razed\/old\/locked.*not counted.*razed\/old\/hidden\//)
  await expect(button(page, 'Delete 5 secrets'), 'before the name is typed').toBeDisabled()

  await api('DELETE', 'razed/metadata/old/recreated')
  await Promise.all(['old/added', 'old/edited', 'old/recreated'].map(put))
  await api('POST', 'razed/metadata/old/labelled', { custom_metadata: { keep: 'yes' } })
  await confirm(page, 'Delete 5 secrets', 'old')
  await page.getByText('2 secrets deleted. Kept because of a change after the count: old/edited and 2 others.').waitFor()
  equal(await scan('razed/metadata'), ['old', 'old/added', 'old/edited', 'old/hidden/c', 'old/labelled', 'old/locked', 'old/recreated', 'older/a'], 'what is left')
})

export const currentVersions = withMount(async () => {
  await Promise.all(['shop/old/a', 'shop/old/edited', 'shop/old/gone', 'other'].map(put))
  await api('DELETE', 'razed/data/shop/old/gone')
  const folder = '/secrets/razed%2F/list/shop/old/'

  const reader = await enter(await tokenWith({ 'razed/*': ['list', 'read'] }, 'razed'), folder)
  await absent(button(reader, 'More about this folder'), 'a reader’s actions')

  const page = await enter(await tokenWith({ 'razed/metadata/*': ['list'], 'razed/data/*': ['read', 'delete'] }, 'razed'), folder)
  await button(page, 'More about this folder').click()
  await expect(page.getByRole('menuitem')).toHaveText(['Delete current versions…'])
  await page.getByRole('menuitem').click()
  await dialog(page).getByText('not allowed to undelete').waitFor()
  await both(page, 'delete-current-versions', { colours: true })
  await put('shop/old/edited')
  await confirm(page, 'Delete 2 secrets', 'old')
  await page.getByText('1 secret deleted. Kept because of a change after the count: shop/old/edited.').waitFor()

  await api('GET', 'razed/data/shop/old/edited')
  await expect(api('GET', 'razed/data/shop/old/a')).rejects.toThrow('404')
  await api('POST', 'razed/undelete/shop/old/a', { versions: [1] })
  await api('GET', 'razed/data/shop/old/a')

  // The folder above is empty too, so the page goes to the top.
  const root = await enter(keys.root, folder)
  await choose(root, 'Delete folder…')
  await confirm(root, 'Delete 3 secrets', 'old')
  await root.getByRole('heading', { name: 'razed/', level: 1 }).waitFor()
  equal(await scan('razed/metadata'), ['other'], 'what is left')
})

const stopsOn = (stop) => withMount(async () => {
  await Promise.all(Array.from({ length: 10 }, (_, i) => put(`old/${i}`)))
  const page = await enter(keys.root, '/secrets/razed%2F/list/old/')
  await choose(page, 'Delete folder…')

  const held = []
  await page.route('**/v1/razed/metadata/old/*', (route) => route.request().method() === 'DELETE' ? held.push(route) : route.continue())
  await confirm(page, 'Delete 10 secrets', 'old')
  await eventually(() => held.length, 4, 'deletions in flight')
  await stop(page)
  await dialog(page).waitFor({ state: 'detached' })

  await Promise.all(held.map((route) => route.continue()))
  await page.getByText('Stopped. The remaining secrets are kept.').waitFor()
  equal((await scan('razed/metadata')).length, 6, 'secrets that are left')
})

export const cancelled = stopsOn((page) => button(page, 'Cancel').click())
export const escaped = stopsOn((page) => page.keyboard.press('Escape'))

/** The token expires between the check of a secret and its deletion, and someone writes it before the next sign-in. */
export const newSignIn = withMount(async () => {
  await put('old/a')
  const token = await tokenWith({ 'razed/*': ['list', 'read', 'delete'] }, 'razed')
  const page = await enter(token, '/secrets/razed%2F/list/old/')
  await choose(page, 'Delete folder…')

  const held = []
  await page.route('**/v1/razed/metadata/old/a', (route) => route.request().method() === 'DELETE' && held.length === 0 ? held.push(route) : route.continue())
  await confirm(page, 'Delete 1 secret', 'old')
  await eventually(() => held.length, 1, 'deletions in flight')
  await api('POST', 'auth/token/revoke', { token })
  await put('old/a')
  await held[0].continue()

  await signIn(page, await tokenWith({ 'razed/*': ['list', 'read', 'delete'] }, 'razed'))
  await page.getByText('0 secrets deleted. Kept because of a change after the count: old/a.').waitFor()
  equal(await scan('razed/metadata'), ['old/a'], 'what is left')
})

export async function unversioned() {
  await api('POST', 'sys/namespaces/razing')
  try {
    await api('POST', 'razing/sys/mounts/plain', { type: 'kv' })
    for (const name of ['a', 'b', 'edited']) await api('POST', `razing/plain/old/${name}`, { key: 'hush' })

    const page = await enter(keys.root, '/secrets/plain%2F/list/old/?namespace=razing')
    await choose(page, 'Delete folder…')
    await dialog(page).getByText('This deletes 3 secrets. It cannot be undone.').waitFor()
    await api('POST', 'razing/plain/old/edited', { key: 'new' })

    await page.route('**/v1/plain/old/b', (route) => route.request().method() === 'DELETE' ? route.fulfill({ status: 503, json: { errors: ['no leader'] } }) : route.continue())
    await confirm(page, 'Delete 3 secrets', 'old')
    await dialog(page).getByRole('alert').filter({ hasText: 'no leader' }).waitFor()
    await dialog(page).getByText('1 of 3 deleted.').waitFor()

    await page.unrouteAll()
    await confirm(page, 'Delete 3 secrets')
    await page.getByText('2 secrets deleted. Kept').waitFor()
    equal(await scan('razing/plain'), ['old/edited'], 'what is left')
  } finally {
    await api('DELETE', 'sys/namespaces/razing')
  }
}
