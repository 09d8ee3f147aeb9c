// Forms offer password policies, and point out an ACL policy that does not exist.
import { api, both, enter, expect, keys } from './lib.mjs'

/** A value is made by a policy, and the name of a policy that does not exist is pointed out. */
export async function passwordAndTokenPolicies() {
  await api('POST', 'sys/policies/password/pins', { policy: 'length = 12\nrule "charset" { charset = "0123456789" }' })
  const page = await enter(keys.root, '/secrets/secret%2F/create/')
  await page.getByRole('button', { name: 'Generate a value for row 1' }).click()
  await page.getByRole('menuitem', { name: 'Generate with the policy pins' }).click()
  const value = page.getByLabel('Value 1')
  await expect(value, 'a value of the policy').toHaveValue(/^[0-9]{12}$/)
  await api('POST', 'sys/auth/names', { type: 'userpass' })
  const user = await enter(keys.root, '/auth/names/users/create')
  await user.getByLabel('Token policies', { exact: true }).fill('paymnts')
  await user.getByText('There is no policy called paymnts yet').waitFor()
  await both(user, 'policies-offered')
}
