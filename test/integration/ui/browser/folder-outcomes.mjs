// An action on many secrets reports what it did, and a folder's deletion can be undone.
import { confirm } from './confirmations.mjs'
import { absent, api, button, enter, equal, expect, keys, tokenWith } from './lib.mjs'
import { bothSizes } from './outcomes.mjs'

const folder = '/secrets/tally%2F/list/old/'
const put = (name) => api('POST', `tally/data/old/${name}`, { data: { key: 'value' } })
const remove = (name) => api('DELETE', `tally/data/old/${name}`)
const scan = async (path) => (await api('GET', `tally/metadata${path}?scan=true`)).data.keys

async function readable() {
  const names = await scan('/old')
  const reads = await Promise.allSettled(names.map((name) => api('GET', `tally/data/old/${name}`)))
  return names.filter((_, i) => reads[i].status === 'fulfilled')
}

async function choose(page, entry) {
  await button(page, 'More about this folder').click()
  await page.getByRole('menuitem', { name: entry }).click()
}

const withMount = (step) => async () => {
  await api('POST', 'sys/mounts/tally', { type: 'kv-v2' })
  try {
    await step()
  } finally {
    await api('DELETE', 'sys/mounts/tally')
    await api('DELETE', 'sys/policies/acl/tally')
  }
}

export const counts = withMount(async () => {
  await Promise.all(['a', 'b', 'c'].map(put))
  await Promise.all(['b', 'c'].map(remove))

  for (const outcome of ['1 secret copied to new/.', '0 secrets copied to new/. 1 secret was already there.']) {
    const page = await enter(keys.root, folder)
    await choose(page, 'Copy or move…')
    await page.getByLabel('New folder').fill('new')
    await page.getByRole('dialog').locator('button[type=submit]').click()
    await page.getByText(`${outcome} Skipped 2 deleted secrets: old/b and 1 other.`).waitFor()
    equal(await scan('/new'), ['a'], 'the copies')
  }

  const page = await enter(keys.root, folder)
  await page.getByRole('checkbox', { name: 'Select all 3 secrets' }).check()
  await button(page, 'Delete…').click()
  await confirm(page, 'Delete')
  await page.getByText('1 secret deleted. 2 secrets had no current version.').waitFor()

  await Promise.all(['a', 'b'].map(put))
  await choose(page, 'Delete current versions…')
  await button(page, 'Delete 2 secrets').waitFor()
  await remove('b')
  await confirm(page, 'Delete 2 secrets', 'old')
  await page.getByText('1 secret deleted. 1 secret was already deleted.').waitFor()
})

export const move = withMount(async () => {
  await put('a')
  await api('POST', 'tally/metadata/old/planned', { custom_metadata: { owner: 'shop' } })
  await api('POST', 'tally/metadata/old/plain', { max_versions: 0 })

  const page = await enter(keys.root, folder)
  await choose(page, 'Copy or move…')
  await button(page, 'Move or rename').click()
  await page.getByLabel('New folder').fill('new')
  await button(page, 'Move').click()
  await expect(page.getByRole('alertdialog')).toContainText('Versions are renumbered from 1, so a client that pins a version can get another value')
  await bothSizes(page, 'move-renumbers')
  await confirm(page, 'Move')

  await page.getByText('3 secrets moved to new/.').waitFor()
  equal(await scan(''), ['new/a', 'new/plain', 'new/planned'], 'the secrets after the move')
  const { data } = await api('GET', 'tally/metadata/new/planned')
  equal([data.custom_metadata, data.current_version], [{ owner: 'shop' }, 0], 'the secret with only metadata')
})

const undoWith = (rules) => withMount(async () => {
  await Promise.all(['a', 'deep/b', 'earlier', 'again', 'rewritten'].map(put))
  await api('POST', 'tally/delete/old/a', { versions: [1] })
  await put('a')
  await remove('earlier')

  const page = await enter(await tokenWith(rules, 'tally'), folder)
  await choose(page, 'Delete current versions…')
  await confirm(page, 'Delete 4 secrets', 'old')
  await page.getByText('You deleted the current version of 4 secrets').waitFor()
  equal(await readable(), [], 'readable secrets after the deletion')
  await bothSizes(page, 'undo-deletion')

  // Someone else deletes these two on purpose afterwards.
  await api('POST', 'tally/undelete/old/again', { versions: [1] })
  await put('rewritten')
  await Promise.all(['again', 'rewritten'].map(remove))

  await page.getByRole('link', { name: 'deep/' }).click()
  await page.getByRole('heading', { name: 'deep/', level: 1 }).waitFor()
  await page.goBack()
  await button(page, 'Undo').click()
  await page.getByText('2 secrets undeleted. Skipped because of a change after the deletion: old/again and 1 other.').waitFor()
  equal(await readable(), ['a', 'deep/b'], 'readable secrets after the undo')
  await expect(api('GET', 'tally/data/old/a?version=1'), 'an older deleted version').rejects.toThrow('404')
  await absent(button(page, 'Undo'), 'a second undo')
})

export const undo = undoWith({ 'tally/*': ['list', 'read', 'update', 'delete'] })
export const undoWithoutMetadata = undoWith({ 'tally/metadata/*': ['list'], 'tally/data/*': ['read', 'delete'], 'tally/undelete/*': ['update'] })
