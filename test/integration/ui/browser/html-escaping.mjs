// Names and values that look like HTML are shown as text.
import { api, both, check, enter, equal, keys } from './lib.mjs'

/** What looks like HTML is text, wherever it stands. */
export async function inSecrets() {
  const evil = `<img src=x onerror="window.owned=1"><script>window.owned=1</script>`
  const name = `<svg onload='window.owned=1'>"%2e?#& {{7*7}}`
  await api('POST', `secret/data/xss/${encodeURIComponent(name)}`, { data: { [evil]: evil, 'javascript:window.owned=1': 'javascript:alert(1)' } })
  await api('POST', `secret/metadata/xss/${encodeURIComponent(name)}`, { custom_metadata: { evil: evil } })
  await api('POST', 'sys/mounts/evil', { type: 'kv', description: evil })
  const page = await enter(keys.root)
  await page.getByText(evil).waitFor()
  await page.getByRole('link', { name: 'secret/' }).click()
  await page.getByRole('link', { name: 'xss/' }).click()
  await page.getByRole('link', { name }).click()
  await page.getByRole('heading', { name, level: 1 }).waitFor()
  await page.getByRole('button', { name: 'Show all' }).click()
  await page.locator('.value').first().waitFor()
  await both(page, 'markup')
  await page.getByRole('button', { name: 'JSON', exact: true }).click()
  await page.getByRole('tab', { name: 'Metadata' }).click()
  await page.getByText(evil).waitFor()
  await page.getByRole('tab', { name: 'Use it' }).click()
  await page.getByRole('link', { name: 'New version' }).click()
  await page.getByLabel('Value 1').fill(evil + '!')
  await page.getByRole('button', { name: 'Review and save' }).click()
  await page.getByRole('dialog').getByText('Show values').click()
  await page.getByRole('dialog').getByRole('button', { name: 'Save' }).click()
  await page.getByText('Version 2').waitFor()
  equal(await page.evaluate(() => window.owned), undefined, 'a script of a secret ran')
  const { data } = await api('GET', `secret/data/xss/${encodeURIComponent(name)}`)
  check(Object.values(data.data).includes(evil + '!'), 'the secret of a strange name was saved elsewhere')
}
