// The pages for secrets and for operators fit a screen that is 360 pixels wide.
import { api, both, enter, keys, settled } from './lib.mjs'

export async function secrets() {
  for (const name of ['nested', 'storage/longhorn-r2']) await api('POST', `secret/data/${name}`, { data: { AWS_ACCESS_KEY_ID: 'AKIA1', AWS_SECRET_ACCESS_KEY: 'first\nsecond line' } })
  const page = await enter(keys.root, '/secrets', { width: 360, height: 720 })
  await page.getByRole('link', { name: 'secret/' }).waitFor()
  await both(page, 'small-engines')
  await page.getByRole('button', { name: 'Open the menu' }).click()
  await both(page, 'small-menu')
  await page.locator('.side').getByRole('link', { name: 'Secrets' }).click()
  await page.getByRole('button', { name: 'Open the menu' }).waitFor()
  await page.getByRole('link', { name: 'secret/' }).click()
  await page.getByRole('link', { name: 'app/' }).waitFor()
  await both(page, 'small-folder')
  await page.getByRole('searchbox').fill('storage')
  await page.getByRole('link', { name: 'storage/' }).click()
  await page.getByRole('link', { name: 'longhorn-r2' }).click()
  await page.getByRole('button', { name: 'Show all' }).click()
  await both(page, 'small-secret')
  for (const tab of ['Versions', 'Metadata', 'Use it']) {
    await page.getByRole('tab', { name: tab }).click()
    await both(page, `small-${tab.toLowerCase().replace(' ', '-')}`)
  }
  await page.getByRole('link', { name: 'New version' }).click()
  await page.getByLabel('Value 1').waitFor()
  await both(page, 'small-edit')
}

export async function operatorPages() {
  for (const [name, path, tabs] of [['audit', '/audit', ['Devices', 'Headers', 'Hash of a value']], ['cluster', '/cluster', ['Nodes', 'Snapshots', 'Seal', 'Metrics', 'CORS', 'Version']], ['quotas', '/quotas', ['Lease limits', 'Settings']]]) {
    const page = await enter(keys.root, path, { width: 360, height: 720 })
    await page.getByRole('tabpanel').waitFor()
    await settled(page)
    await both(page, `small-${name}`)
    for (const tab of tabs) {
      await page.getByRole('tab', { name: tab }).click()
      await page.getByRole('tabpanel').waitFor()
      await both(page, `small-${name}-${tab.toLowerCase().replaceAll(' ', '-')}`)
    }
    await page.close()
  }
}
