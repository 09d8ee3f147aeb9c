// Pages that stay open while their data is replaced. A recreated secret reuses version numbers, as after a snapshot restore.
import { confirm, watchWrites } from './confirmations.mjs'
import { api, button, enter, equal, eventually, keys, settled } from './lib.mjs'
import { loadByApi, takeSnapshot, unloadAll } from './recover.mjs'

const secretPage = '/secrets/replaced%2F/show/app'
const put = (data) => api('POST', 'replaced/data/app', { data })

async function recreate(data) {
  await api('DELETE', 'replaced/metadata/app')
  await put(data)
}

async function choose(page, menu, name) {
  await button(page, menu).click()
  await page.getByRole('menuitem', { name }).click()
}

const withSecret = (step) => async () => {
  await api('POST', 'sys/mounts/replaced', { type: 'kv-v2' })
  try {
    await put({ first: 'a' })
    await step()
  } finally {
    await api('DELETE', 'sys/mounts/replaced')
  }
}

export const history = withSecret(async () => {
  const page = await enter(keys.root, `${secretPage}?tab=versions`)
  await button(page, 'Show changed keys').waitFor()
  await recreate({ second: 'b' })
  await button(page, 'Show changed keys').click()

  await button(page, 'Show the changes of version 1').click()
  await page.getByText('second', { exact: true }).waitFor()
  const shown = async () => Date.parse(await page.locator('tbody time').getAttribute('datetime'))
  await eventually(shown, Date.parse((await api('GET', 'replaced/data/app')).data.metadata.created_time), 'the time beside the keys')
})

export const versionLimit = withSecret(async () => {
  await api('POST', 'replaced/metadata/app', { max_versions: 2 })
  await put({ second: 'b' })
  const page = await enter(keys.root, `${secretPage}?tab=versions`)
  await choose(page, 'Version 1', 'Restore')
  await page.getByText('oldest versions are deleted').waitFor()
  await confirm(page, 'Restore')
  await eventually(async () => Object.keys((await api('GET', 'replaced/metadata/app')).data.versions), ['2', '3'], 'the remaining versions')
})

export const share = withSecret(async () => {
  const page = await enter(keys.root, secretPage)
  await button(page, 'Show first').waitFor()
  await choose(page, 'More about this secret', 'Share once')
  await recreate({ second: 'private' })
  const wrapped = []
  page.on('request', (r) => { if (r.headers()['x-vault-wrap-ttl']) wrapped.push(r.url()) })
  await button(page, 'Create link').click()
  await page.getByText('was removed or replaced').waitFor()
  equal(wrapped, [], 'wrapped reads')

  await shareWithoutMetadata()
})

/** The token has the read capability on the metadata, but a plain read is refused. */
async function shareWithoutMetadata() {
  const policy = `
    path "replaced/data/app" { capabilities = ["read"] }
    path "replaced/*" {
      capabilities = ["read"]
      min_wrapping_ttl = "1s"
    }`
  await api('POST', 'sys/policies/acl/replaced', { policy })
  const token = (await api('POST', 'auth/token/create', { policies: ['replaced'] })).auth.client_token
  try {
    const page = await enter(token, secretPage)
    await button(page, 'Show second').waitFor()
    await choose(page, 'More about this secret', 'Share once')
    await button(page, 'Create link').click()
    await page.getByText('The link works once').waitFor()
  } finally {
    await api('POST', 'auth/token/revoke', { token })
    await api('DELETE', 'sys/policies/acl/replaced')
  }
}

export async function shareUnversioned() {
  await api('POST', 'sys/mounts/replaced', { type: 'kv' })
  try {
    await api('POST', 'replaced/app', { first: 'a' })
    const page = await enter(keys.root, secretPage)
    await button(page, 'Show first').waitFor()
    await choose(page, 'More about this secret', 'Share once')

    // The write comes at the last moment before the wrap.
    await page.route('**/v1/replaced/app*', async (route) => {
      if (route.request().headers()['x-vault-wrap-ttl']) await api('POST', 'replaced/app', { second: 'private' })
      await route.continue()
    })
    await button(page, 'Create link').click()
    await page.getByText('so nothing was shared').waitFor()
    await page.unrouteAll()

    await api('POST', 'replaced/app', { first: 'a' })
    await button(page, 'Create link').click()
    await page.getByText('The link works once').waitFor()
  } finally {
    await api('DELETE', 'sys/mounts/replaced')
  }
}

export const recovery = withSecret(async () => {
  await loadByApi(await takeSnapshot())
  try {
    await recreate({ second: 'b' })
    const page = await enter(keys.root, '/recover/replaced%2F/show/app')
    await button(page, 'Recover this secret…').click()
    await page.getByRole('alertdialog').waitFor()
    await recreate({ third: 'c' })
    await confirm(page, 'Recover')
    await page.getByText('so nothing was recovered').waitFor()
    equal((await api('GET', 'replaced/data/app')).data.data, { third: 'c' }, 'the live secret')
  } finally {
    await unloadAll()
  }
})

export const grant = withSecret(async () => {
  const entity = 'identity/entity/name/replaced'
  await api('POST', entity, {})
  await api('POST', 'sys/policies/acl/replaced', { policy: 'path "replaced/*" { capabilities = ["deny"] }' })
  try {
    const page = await enter(keys.root, `${secretPage}?tab=access`)
    await button(page, 'Give access').click()
    await page.getByLabel('Person or group').selectOption({ label: 'replaced' })
    const submit = button(page.getByRole('dialog'), 'Give access')
    await submit.click({ trial: true })

    await api('POST', entity, { policies: ['replaced'] })
    const sent = watchWrites(page)
    const declineWarning = async () => {
      await button(page, 'Give access anyway').waitFor()
      await confirm(page, 'Cancel')
      await settled(page)
      equal(sent, [], 'writes')
    }
    await submit.click()
    await declineWarning()

    // A recheck that cannot read the deny does not clear the warning.
    const denyPolicy = '**/v1/sys/policies/acl/replaced'
    await page.route(denyPolicy, (route) => route.fulfill({ status: 403, json: { errors: ['permission denied'] } }))
    await submit.click()
    await declineWarning()
    await page.unroute(denyPolicy)

    // Nor does a change to the form while the recheck is in flight.
    await page.route(denyPolicy, async (route) => {
      await page.getByLabel('Person or group').selectOption('')
      await route.continue()
    }, { times: 1 })
    await submit.click()
    await declineWarning()
  } finally {
    for (const path of [entity, 'sys/policies/acl/replaced']) await api('DELETE', path)
  }
})

export async function reset() {
  await api('POST', 'sys/auth/replaced', { type: 'userpass' })
  const { id } = (await api('POST', 'identity/entity', { name: 'replaced' })).data
  try {
    const { accessor } = (await api('GET', 'sys/auth/replaced')).data
    await api('POST', 'auth/replaced/users/kim', { password: 'kept' })
    const alias = (await api('POST', 'identity/entity-alias', { name: 'kim', mount_accessor: accessor, canonical_id: id })).data
    const page = await enter(keys.root, `/identity/entity/${id}`)
    await button(page, 'Reset…').click()
    await page.getByLabel('Generate a new password').check()

    await api('DELETE', `identity/entity-alias/id/${alias.id}`)
    const sent = watchWrites(page)
    await confirm(page, 'Reset')
    await page.getByText('so nothing was reset').waitFor()
    equal(sent, [], 'writes')
  } finally {
    for (const path of [`identity/entity/id/${id}`, 'sys/auth/replaced']) await api('DELETE', path)
  }
}

export async function removal() {
  const { id } = (await api('POST', 'identity/entity', { name: 'replaced' })).data
  const page = await enter(keys.root, `/identity/entity/${id}`)
  await button(page, 'Remove…').click()
  await api('DELETE', `identity/entity/id/${id}`)
  const sent = watchWrites(page)

  // The toast expires, so wait for it from before the click.
  const toast = page.locator('.toast', { hasText: 'Check the list of people' })
  await Promise.all([toast.waitFor(), confirm(page, 'Remove', 'replaced')])
  await page.getByText('There is no such entity').waitFor()
  equal(sent, [], 'writes')
}
