// Two users edit the same secret, and neither loses a change.
import { api, both, enter, equal, expect, keys, lacksText, nodes, vault } from './lib.mjs'
import { save } from './secrets.mjs'

/** Two people edit the same version: the second is shown both, and nothing of either is lost. */
export async function versioned() {
  await vault('kv', 'put', 'secret/race', 'mine=0', 'theirs=0', 'both=0')
  const pages = await Promise.all([0, 1].map((i) => enter(keys.root, '/secrets/secret%2F/edit/race', { node: nodes[i] })))
  const fill = async (page, key, text) => {
    const row = page.locator('.pair').filter({ has: page.locator(`input[value="${key}"]`) })
    await row.locator('textarea').fill(text)
  }
  await fill(pages[0], 'theirs', '1')
  await fill(pages[0], 'both', '1')
  await fill(pages[1], 'mine', '2')
  await fill(pages[1], 'both', '2')
  await save(pages[0])
  await pages[0].getByRole('heading', { name: 'race', level: 1, exact: true }).waitFor() // not that of the editor
  await save(pages[1])
  const dialog = pages[1].getByRole('dialog', { name: 'Someone saved before you' })
  await dialog.getByText('Show values').click()
  await both(pages[1], 'conflict')
  await expect(dialog.getByRole('button', { name: '1 left to choose' }), 'it decides for the reader').toBeDisabled()
  equal((await api('GET', 'secret/data/race')).data.data, { mine: '0', theirs: '1', both: '1' }, 'before the decision')
  await dialog.getByLabel('both: keep yours').check()
  await dialog.getByRole('button', { name: 'Save merged secret' }).click()
  await pages[1].getByRole('heading', { name: 'race', level: 1, exact: true }).waitFor()
  equal((await api('GET', 'secret/data/race')).data.data, { mine: '2', theirs: '1', both: '2' }, 'after it')
}

/** Engines of version 1 keep no versions: what someone else wrote meanwhile is found just before saving. */
export async function unversioned() {
  await api('POST', 'sys/mounts/plain', { type: 'kv', options: { version: '1' } })
  await api('POST', 'plain/race', { mine: '0', theirs: '0' })
  const page = await enter(keys.root, '/secrets/plain%2F/edit/race')
  await page.getByLabel('Value 1').fill('1')
  await api('POST', 'plain/race', { mine: '0', theirs: '2' })
  await save(page)
  const dialog = page.getByRole('dialog', { name: 'Someone saved before you' })
  await dialog.waitFor()
  await lacksText(dialog, /version 0/i, 'it speaks of versions that there are not')
  equal((await api('GET', 'plain/race')).data, { mine: '0', theirs: '2' }, 'before the decision')
  await dialog.getByRole('button', { name: 'Save merged secret' }).click()
  await dialog.waitFor({ state: 'detached' })
  equal((await api('GET', 'plain/race')).data, { mine: '1', theirs: '2' }, 'after it')
}
