// The UI unloads the snapshot that it loaded, and no other.
import { wideAndNarrow } from './backup.mjs'
import { confirm } from './destroy.mjs'
import { api, enter, equal, eventually, keys, tokenWith } from './lib.mjs'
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

    const page = await enter(keys.root)
    await finished(page, buffer)
    await abandoned(page, buffer)
    await withFewRights(buffer)
  } finally {
    await unloadAll()
    for (const path of ['sys/mounts/unload', 'sys/auth/unload', 'sys/policies/acl/unload']) await api('DELETE', path)
  }
}

async function finished(page, buffer) {
  await upload(page, buffer)
  for (const [name, keep] of [['one', true], ['two', false]]) {
    await click(page, 'link', 'unload/')
    await click(page, 'link', name)
    await click(page, 'button', 'Recover this secret…')
    await keepLoaded(page).setChecked(keep)
    if (keep) await wideAndNarrow(page, 'recover-keep')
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
  await goTo(page, 'Secrets')
  await isUnloaded('leaving')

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
