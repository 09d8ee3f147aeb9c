// Copying and moving secrets and folders loses and overwrites nothing.
import { confirm } from './confirmations.mjs'
import { api, both, check, enter, equal, keys, nodes, tokenWith } from './lib.mjs'

/** A secret is copied with its versions, moved, and found again by some words of its path. */
export async function secret() {
  await api('DELETE', 'secret/metadata/move/me').catch(() => {})
  for (const word of ['one', 'two']) await api('POST', 'secret/data/move/me', { data: { word } })
  await api('POST', 'secret/metadata/move/me', { custom_metadata: { owner: 'shop' }, max_versions: 20 })
  const page = await enter(keys.root, '/secrets/secret%2F/show/move/me')
  const ask = async (to, what) => {
    await page.getByRole('button', { name: 'More about this secret' }).click()
    await page.getByRole('menuitem', { name: 'Copy or move…' }).click()
    const dialog = page.getByRole('dialog', { name: 'Copy or move' })
    if (what === 'Move') await dialog.getByRole('button', { name: 'Move or rename' }).click()
    await dialog.getByLabel('New path').fill(to)
    await dialog.locator('button[type=submit]').click()
    if (what === 'Move') await confirm(page, 'Move')
    return dialog
  }
  await ask('move/copied', 'Copy')
  await page.getByRole('heading', { name: 'copied', level: 1 }).waitFor()
  equal((await api('GET', 'secret/data/move/copied?version=1')).data.data, { word: 'one' }, 'the first version of the copy')
  const { data } = await api('GET', 'secret/metadata/move/copied')
  equal([data.custom_metadata, data.max_versions, data.current_version], [{ owner: 'shop' }, 20, 2], 'the settings of the copy')
  const dialog = await ask('move/me', 'Move')
  await dialog.getByText('There is already a secret at secret/move/me').waitFor()
  await both(page, 'move')
  await dialog.getByRole('button', { name: 'Cancel' }).click()
  await ask('move/renamed prod', 'Move')
  await page.getByRole('heading', { name: 'renamed prod', level: 1 }).waitFor()
  check(await api('GET', 'secret/metadata/move/copied').then(() => false, (e) => e.message.includes('404')), 'what was moved is still there')
  await api('DELETE', 'secret/data/move/renamed%20prod')
  await api('POST', 'secret/data/move/renamed%20prod', { data: { word: 'three' } })
  await page.reload()
  const kept = await ask('move/lost', 'Move')
  await kept.getByText('Version 2 of move/renamed prod is deleted and would be lost').waitFor()
  await kept.getByRole('button', { name: 'Cancel' }).click()

  await api('POST', 'secret/data/move/timed', { data: { word: 'permanent' } })
  await api('POST', 'secret/metadata/move/timed', { delete_version_after: '1h' })
  await api('POST', 'secret/data/move/timed', { data: { word: 'expiring' } })
  await page.goto(`${nodes[0]}/ui/secrets/secret%2F/show/move/timed`)
  await ask('move/still-timed', 'Move')
  await page.getByRole('heading', { name: 'still-timed', level: 1 }).waitFor()
  const { versions } = (await api('GET', 'secret/metadata/move/still-timed')).data
  equal([versions[1].deletion_time !== '', versions[2].deletion_time !== ''], [false, true], 'which versions expire')

  await api('POST', 'secret/metadata/move/still-timed', { delete_version_after: '0s' })
  const refused = await ask('move/permanent', 'Move')
  await refused.getByText('Version 2 of move/still-timed expires, but its copy would not').waitFor()
  await refused.getByRole('button', { name: 'Cancel' }).click()

  await api('POST', 'secret/data/move/still-timed', { data: { word: 'permanent again' } })
  await api('POST', 'secret/metadata/move/still-timed', { delete_version_after: '1h' })
  await ask('move/permanent', 'Move')
  await refused.getByText('Version 2 of move/still-timed expires, but its copy would not').waitFor()
  await refused.getByRole('button', { name: 'Cancel' }).click()
  await api('GET', 'secret/data/move/still-timed')
  check(await api('GET', 'secret/metadata/move/permanent').then(() => false, (e) => e.message.includes('404')), 'a refused move wrote a copy')
}

/** A folder is renamed with all that is in it; what would be lost or overwritten stops it before anything is written. */
export async function folder() {
  for (const name of ['a', 'deep/b']) for (const word of ['one', 'two']) await api('POST', `secret/data/old/${name}`, { data: { word } })
  await api('POST', 'secret/metadata/old/deep/b', { max_versions: 20 })
  await api('POST', 'secret/data/other/a', { data: { theirs: '1' } })
  const page = await enter(keys.root, '/secrets/secret%2F/list/old/')
  await page.getByRole('button', { name: 'More about this folder' }).click()
  await page.getByRole('menuitem', { name: 'Copy or move…' }).click()
  const dialog = page.getByRole('dialog', { name: 'Copy or move this folder' })
  await dialog.getByRole('button', { name: 'Move or rename' }).click()
  await dialog.getByLabel('New folder').fill('other')
  await dialog.getByRole('button', { name: 'Move', exact: true }).click()
  await page.getByRole('heading', { name: 'Move the folder old to other/?', exact: true }).waitFor()
  await confirm(page, 'Move')
  await dialog.getByText('A different secret already exists at secret/other/a').waitFor()
  await both(page, 'move-folder')
  await dialog.getByLabel('New folder').fill('new')
  // It is stopped while it copies: all is still there, and it goes on from where it was.
  await page.route('**/v1/secret/metadata/new/deep/b', async (route) => {
    if (route.request().method() === 'POST') await dialog.getByRole('button', { name: 'Stop' }).click()
    await route.continue()
  })
  await dialog.getByRole('button', { name: 'Move', exact: true }).click()
  await confirm(page, 'Move')
  await dialog.getByText('Stopped. No secret was lost').waitFor()
  equal((await api('GET', 'secret/metadata/old?list=true')).data.keys, ['a', 'deep/'], 'the folder after it was stopped')
  await page.unroute('**/v1/secret/metadata/new/deep/b')
  await dialog.getByRole('button', { name: 'Move', exact: true }).click()
  await confirm(page, 'Move')
  await page.getByRole('heading', { name: 'new/', level: 1 }).waitFor()
  equal((await api('GET', 'secret/data/new/deep/b?version=1')).data.data, { word: 'one' }, 'an old version')
  check(await api('GET', 'secret/metadata/old?list=true').then(() => false, (e) => e.message.includes('404')), 'the old folder is still there')

  // Without access to the mount's configuration, only the copy shows that it would be permanent.
  await api('POST', 'secret/metadata/new/deep/b', { delete_version_after: '1h' })
  await api('POST', 'secret/data/new/deep/b', { data: { word: 'expiring' } })
  await api('POST', 'secret/metadata/new/deep/b', { delete_version_after: '0s' })
  const all = ['create', 'read', 'update', 'delete', 'list']
  const mover = await enter(await tokenWith({ 'secret/data/*': all, 'secret/metadata/*': all }, 'mover'), '/secrets/secret%2F/list/new/')
  await mover.getByRole('button', { name: 'More about this folder' }).click()
  await mover.getByRole('menuitem', { name: 'Copy or move…' }).click()
  await mover.getByRole('button', { name: 'Move or rename' }).click()
  await mover.getByLabel('New folder').fill('newer')
  await mover.getByRole('button', { name: 'Move', exact: true }).click()
  await confirm(mover, 'Move')
  await mover.getByText('expires, but its copy does not').waitFor()
  equal((await api('GET', 'secret/metadata/new?list=true')).data.keys, ['a', 'deep/'], 'the folder after a refused move')
}
