// Saving a form changes no field that the user did not touch.
import { confirm, isWrite, watchWrites } from './confirmations.mjs'
import { field, openForm, submit, withRecords } from './form-fixtures.mjs'
import { api, both, check, enter, equal, keys, setting, settled } from './lib.mjs'

export async function stored(path) {
  const { last_update_time, updated_time, modify_index, ...fields } = (await api('GET', path)).data
  return fields
}

/** Runs `action`, and waits for the write that it causes. */
export async function written(page, action) {
  const [response] = await Promise.all([page.waitForResponse((r) => isWrite(r.request())), action()])
  if (!response.ok()) throw new Error(`the write failed: ${await response.text()}`)
}

/** A form neither resets nor recreates a record that changes while it is open. */
export const whileOpen = () => withRecords(async () => {
  const page = await enter(keys.root)
  page.on('dialog', (d) => void d.accept()) // leaving a form with input

  const before = await stored('r-pki/roles/one')
  await openForm(page, ['/secrets/r-pki%2F/show/roles/one?tab=settings'])
  await field(page, 'Max TTL').fill('96h')
  await api('POST', 'r-pki/roles/one', { ...before, allow_any_name: false })
  await written(page, () => submit(field(page, 'Max TTL')))
  equal(await stored('r-pki/roles/one'), { ...before, allow_any_name: false, max_ttl: 345600 }, 'a role that somebody else changed meanwhile')

  await openForm(page, ['/auth/r-approle/role/edit/one'])
  await field(page, 'Token TTL').fill('1h')
  await api('DELETE', 'auth/r-approle/role/one')
  await submit(field(page, 'Token TTL'))
  await page.getByRole('alert').filter({ hasText: 'was deleted after you opened it' }).waitFor()

  await api('POST', 'r-ssh/roles/one', { key_type: 'ca', allow_user_certificates: true, allowed_users: 'a,b', default_extensions: { 'permit-pty': '' }, allowed_user_key_lengths: { rsa: [3072, 4096] }, not_before_duration: 0 })
  const role = await stored('r-ssh/roles/one')
  await openForm(page, ['/secrets/r-ssh%2F/list/', 'link All requests'])
  await page.getByLabel('Request', { exact: true }).selectOption('Write roles/{role}')
  await field(page, 'Role').fill('one')
  await page.getByRole('button', { name: 'Load current values' }).click()
  await page.getByRole('checkbox', { name: /^Allow user certificates/, checked: true }).waitFor({ state: 'attached' })
  await field(page, 'Max TTL').fill('2h')
  await submit(field(page, 'Max TTL'))
  await written(page, () => confirm(page, 'Replace', 'one'))
  equal(await stored('r-ssh/roles/one'), { ...role, max_ttl: 7200 }, 'an SSH role')
})

/** A secret that the form cannot read back is not deleted without a confirmation. */
export async function unreadableSecret() {
  await api('POST', 'sys/auth/pods', { type: 'kubernetes' })
  await api('POST', 'auth/pods/config', { ...setting.kubernetes.config, disable_local_ca_jwt: true })
  const before = await stored('auth/pods/config')
  check(before.token_reviewer_jwt_set, 'the reviewer token is not set')
  const page = await enter(keys.root, '/auth/pods')
  await page.getByRole('tab', { name: 'Configuration' }).click()
  const sent = watchWrites(page)
  const host = `${before.kubernetes_host}/api`
  await field(page, 'Kubernetes host').fill(host)
  await submit(field(page, 'Kubernetes host'))
  await page.getByRole('alertdialog', { name: 'Delete the stored token_reviewer_jwt?' }).waitFor()
  await both(page, 'unreadable-secret')
  await confirm(page, 'Cancel')
  await settled(page)
  equal(sent, [], 'requests after Cancel')
  await field(page, 'Reviewer token').fill(setting.kubernetes.config.token_reviewer_jwt)
  await written(page, () => submit(field(page, 'Kubernetes host')))
  equal(await stored('auth/pods/config'), { ...before, kubernetes_host: host }, 'the configuration')
  await api('DELETE', 'sys/auth/pods')
}
