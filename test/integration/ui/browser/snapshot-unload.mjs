// The UI unloads the snapshot that it loaded, and no other.
import { wideAndNarrow } from './backup.mjs'
import { confirm } from './confirmations.mjs'
import { api, enter, equal, eventually, keys, signIn, tokenWith } from './lib.mjs'
import { withNamespace } from './pki-lib.mjs'
import { banner, click, keepLoaded, load, loadByApi, loaded, takeSnapshot, unloadAll } from './recover.mjs'

const isUnloaded = (when) => eventually(loaded, [], `loaded snapshots after ${when}`)
const goTo = (page, name) => page.getByRole('navigation', { name: 'Main' }).getByRole('link', { name, exact: true }).click()

async function upload(page, buffer) {
  await goTo(page, 'Recover')
  await page.getByLabel('Snapshot file').setInputFiles({ name: 'a.snap', mimeType: 'application/gzip', buffer })
  await click(page, 'button', 'Load the file')
  await banner(page).waitFor()
}

export async function ownSnapshot() {
  await api('POST', 'sys/mounts/unload', { type: 'kv' })
  await api('POST', 'sys/auth/unload', { type: 'userpass' })
  try {
    const paths = ['unload/one', 'unload/two', 'unload/three']
    for (const path of paths) await api('POST', path, { a: 'b' })
    const buffer = await takeSnapshot()
    for (const path of paths) await api('DELETE', path)

    const { auth } = await api('POST', 'auth/token/create', {})
    let page
    await withNamespace('unload-tenant', async () => {
      page = await enter(auth.client_token, '/recover')
      await upload(page, buffer)
      await switchNamespaces(page)
    })
    await signInAgain(page, auth.client_token)
    await finished(page, buffer)
    await abandoned(page, buffer)
    await withFewRights(buffer)
  } finally {
    await unloadAll()
    for (const path of ['sys/mounts/unload', 'sys/auth/unload', 'sys/policies/acl/unload']) await api('DELETE', path)
  }
}

async function switchNamespaces(page) {
  for (const [entry, namespace] of [['unload-tenant', 'unload-tenant'], ['Up to root', 'root']]) {
    await page.getByRole('button', { name: /^Namespace/ }).click()
    await click(page, 'menuitem', entry)
    await page.getByRole('button', { name: `Namespace ${namespace}` }).waitFor()
    await banner(page).waitFor()
  }
}

/** The snapshot stays loaded for the recoveries that follow. */
async function signInAgain(page, token) {
  await page.route('**/v1/unload?*', async (route) => {
    await api('POST', 'auth/token/revoke', { token })
    await route.continue()
  }, { times: 1 })
  await Promise.all([page.waitForResponse((r) => r.request().method() === 'DELETE'), click(page, 'link', 'unload/')])
  await signIn(page, keys.root)
  await click(page, 'link', 'Snapshot')
}

async function finished(page, buffer) {
  for (const [name, keep] of [['one', true], ['two', false]]) {
    await click(page, 'link', 'unload/')
    await click(page, 'link', name)
    await click(page, 'button', 'Recover this secret…')
    await keepLoaded(page).setChecked(keep)
    await confirm(page, 'Recover')
    await page.getByText(/^Recovered/).waitFor()
  }
  await page.getByRole('heading', { name: 'No snapshot is loaded' }).waitFor()
  await page.getByRole('link', { name: 'Open the live secret' }).waitFor()
  await wideAndNarrow(page, 'recover-done')
  await isUnloaded('a secret')

  await upload(page, buffer)
  await click(page, 'link', 'unload/')
  await click(page, 'button', 'Recover this folder…')
  await confirm(page, 'Recover')
  await isUnloaded('a folder')
  await page.getByRole('heading', { name: 'No snapshot is loaded' }).waitFor()
  await page.getByText('Recovered 1 secret.').waitFor()
}

async function abandoned(page, buffer) {
  await upload(page, buffer)
  await api('POST', 'unload/one', { a: 'changed' })
  await click(page, 'link', 'unload/')
  await click(page, 'link', 'one')
  await click(page, 'button', 'Recover this secret…')
  await keepLoaded(page).check()
  await page.route('**/v1/unload/one', async (route) => {
    await goTo(page, 'Secrets')
    await page.getByRole('heading', { name: 'Secrets', level: 1 }).waitFor()
    await route.continue()
  }, { times: 1 })
  await confirm(page, 'Recover')
  await isUnloaded('leaving')
  equal((await api('GET', 'unload/one')).data, { a: 'b' }, 'the secret whose recovery was in flight')

  await upload(page, buffer)
  await unloadAll()
  const theirs = await loadByApi(buffer)
  await Promise.all([page.waitForResponse((r) => r.request().method() === 'DELETE'), goTo(page, 'Secrets')])
  equal(await loaded(), [theirs], 'the snapshot that someone else loaded')
  await unloadAll()

  await upload(page, buffer)
  await page.close()
  await isUnloaded('closing the tab')
}

async function withFewRights(buffer) {
  const rules = (...below) => ({ [load]: ['list', 'update'], [`${load}/*`]: below })
  const limited = await enter(await tokenWith(rules('read'), 'unload'), '/recover')
  await limited.getByText('can load a snapshot, but not unload it').waitFor()
  await upload(limited, buffer)
  await banner(limited).getByText('Your token cannot unload it').waitFor()
  await limited.close()
  await unloadAll()

  await tokenWith(rules('read', 'delete'), 'unload')
  await api('POST', 'auth/unload/users/ada', { password: 'correct horse', token_policies: 'unload' })
  const { auth } = await api('POST', 'auth/unload/login/ada', { password: 'correct horse' }, '')
  const page = await enter(auth.client_token, '/recover')
  await upload(page, buffer)
  await page.locator('.user-name').click()
  await Promise.all([page.waitForResponse('**/revoke-self'), click(page, 'menuitem', 'Sign out')])
  equal(await loaded(), [], 'loaded snapshots after signing out')
}
