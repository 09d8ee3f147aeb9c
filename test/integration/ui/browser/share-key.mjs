// Sharing one key, and what the recipient of a link sees.
import { absent, api, both, button, enter, equal, expect, keys, lacksSecret, nodes, open, tokenWith } from './lib.mjs'
import { withMount } from './secret-values.mjs'

const secretPage = '/secrets/rows%2F/show/app'
const data = { 'a&b, c': 'the shared value', other: 'the private value' }
const [key] = Object.keys(data)

async function askToShare(page) {
  await button(page, `More about ${key}`).click()
  await page.getByRole('menuitem', { name: 'Share this key once…' }).click()
}

async function createLink(page) {
  await button(page, 'Create link').click()
  return page.getByLabel('Link', { exact: true }).innerText()
}

const unwrap = async (link) => (await api('POST', 'sys/wrapping/unwrap', {}, new URL(link).hash.slice(1))).data

export const onlyThatKey = withMount('2', async () => {
  await api('POST', 'rows/data/app', { data })
  await api('POST', 'rows/metadata/app', { custom_metadata: { note: 'private note' } })
  const page = await enter(await tokenWith({ 'rows/data/app': ['read'] }, 'rows'), secretPage)
  await askToShare(page)
  await expect(page.getByRole('dialog')).toContainText('without other keys or custom metadata. It stays valid even if you change or delete the secret.')

  // A response with the whole secret must not become a link.
  const withKey = (url) => url.searchParams.has('only_key')
  await page.route(withKey, (route) => route.continue({ url: route.request().url().replace('only_key', 'ignored') }), { times: 1 })
  await button(page, 'Create link').click()
  await page.getByText('cannot share a single key').waitFor()

  const link = await createLink(page)
  await api('DELETE', 'rows/metadata/app')
  const shared = await unwrap(link)
  equal([shared.data, shared.metadata.custom_metadata], [{ [key]: data[key] }, null], 'what the link contains')
})

export const unversioned = withMount('1', async () => {
  await api('POST', 'rows/app', data)
  const page = await enter(keys.root, secretPage)
  await askToShare(page)
  await page.getByLabel('What to share').selectOption({ label: 'Only other' })
  await both(page, 'share-key')
  equal(await unwrap(await createLink(page)), { other: data.other }, 'what the link contains')
  await page.getByText('It contains only the key other').waitFor()
})

export async function recipient() {
  await api('POST', 'sys/namespaces/shares')
  try {
    await api('POST', 'shares/sys/mounts/rows', { type: 'kv-v2' })
    await api('POST', 'shares/rows/data/app', { data })
    const sender = await enter(keys.root, `${secretPage}?namespace=shares`)
    await askToShare(sender)
    const link = await createLink(sender)

    async function tryToOpen(page, outcome) {
      await expect(page.locator('body')).not.toContainText(/wrapping|token/i)
      await button(page, 'Open secret').click()
      await page.getByText(outcome).waitFor()
      await expect(page.locator('body')).not.toContainText(/wrapping|token/i)
    }

    await tryToOpen(await open(link.replace('=shares', '=shraes')), /This link (is mistyped|no longer works)/)
    await tryToOpen(await open(`${link}ü`), /This link (is incomplete|no longer works)/)
    const page = await open(link.slice(0, -3))
    await tryToOpen(page, 'Check that you copied all of it')

    // The corrected link differs only in its fragment.
    await page.goto(link)
    await absent(page.getByRole('alert').filter({ hasText: 'This link' }), 'the error of the previous link')
    await expect(page).not.toHaveURL(/#/)
    const failure = { status: 503, json: { errors: ['cannot read the wrapping token'] } }
    await page.route('**/v1/sys/wrapping/unwrap', (route) => route.fulfill(failure), { times: 1 })
    await tryToOpen(page, 'cannot open the link right now')
    await tryToOpen(page, key)
    await button(page, 'Show all').click()
    await page.getByText(data[key]).waitFor()
    await lacksSecret(page, data.other, 'the recipient sees another key')

    const signedIn = await enter(keys.root)
    await signedIn.goto(link)
    await tryToOpen(signedIn, 'This link no longer works')

    // A link also works if it wraps a plain read, and names no namespace.
    const wrap = async () => {
      const response = await fetch(`${nodes[0]}/v1/shares/rows/data/app`, { headers: { 'X-Vault-Token': keys.root, 'X-Vault-Wrap-TTL': '60' } })
      return (await response.json()).wrap_info.token
    }
    const base = `${nodes[0]}/ui/unwrap`
    await tryToOpen(await open(`${base}#${await wrap()}`), 'other')

    for (const [pasted, outcome] of [[base, 'This link is incomplete'], [` ${base}?namespace=shares#${await wrap()} `, 'other'], [await wrap(), 'other']]) {
      const blank = await open(base)
      await blank.getByLabel('Link', { exact: true }).fill(pasted)
      await both(blank, 'unwrap-paste')
      await tryToOpen(blank, outcome)
    }
  } finally {
    await api('DELETE', 'sys/namespaces/shares')
  }
}

export const secondLink = withMount('1', async () => {
  async function linkTo(name) {
    await api('POST', `rows/${name}`, { [name]: 'hush' })
    const response = await fetch(`${nodes[0]}/v1/rows/${name}`, { headers: { 'X-Vault-Token': keys.root, 'X-Vault-Wrap-TTL': '60' } })
    return `${nodes[0]}/ui/unwrap#${(await response.json()).wrap_info.token}`
  }

  const page = await open(await linkTo('first'))
  await button(page, 'Open secret').click()
  await page.getByText('first', { exact: true }).waitFor()

  const second = await linkTo('second')
  await page.goto(second)
  await button(page, 'Cancel').click()
  await expect(page).not.toHaveURL(/#/)
  await page.getByText('first', { exact: true }).waitFor()

  await page.goto(second)
  await button(page, 'Continue').click()
  await button(page, 'Open secret').click()
  await page.getByText('second', { exact: true }).waitFor()
})
