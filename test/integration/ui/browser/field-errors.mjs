// Forms have one column, and show the server's error at the field that caused it.
import { each, field, openForm, submit } from './form-fixtures.mjs'
import { fill, look } from './form-lib.mjs'
import { api, enter, eventually, expect, keys } from './lib.mjs'
import { withCa } from './pki-lib.mjs'

const role = ['/secrets/errors%2F/show/roles'], issue = ['/secrets/errors%2F/show/roles/web'], token = ['/tokens', 'tab Create a token']
const user = ['/auth/errors/users/create'], ada = { Name: 'ada', Password: 'correct horse' }, app = { 'Common name': 'app.example.com' }
const domain = { 'Allowed domains': 'example.com' }

/** A form, its input with the bad value last, that field's API name unless the label repeats it, and the error. */
const cases = [
  [user, { ...ada, 'Token max TTL': '1h', 'Token TTL': '2h' }, 'token_ttl', /^Token TTL cannot be greater than “Token max TTL”/],
  [user, { ...ada, 'Networks that may use the token': 'x' }, 'token_bound_cidrs', /^Networks that may use the token: "x"/],
  [role, { ...domain, Name: 'web' }, '', /taken/],
  [role, { ...domain, Name: 'a b' }, '', /only letters/],
  [role, { ...domain, Name: 'new', 'Backdate by': 'soon' }, 'not_before_duration', /^Backdate by: /],
  [issue, { 'Common name': 'other.test' }, 'common_name', /other\.test/],
  [issue, { ...app, 'Alternative names': 'other.test' }, 'alt_names', /other\.test/],
  [issue, { ...app, 'IP addresses': '<b>' }, 'ip_sans', /"<b>"/],
  [issue, { ...app, TTL: '87600h' }, '', /TTL/],
  [['/secrets/errors%2F/show/root'], { 'Common name': 'x', 'Issuer name': 'root' }, 'issuer_name', /in use/],
  [['/secrets/errors%2F/show/import'], { 'PEM bundle': 'x' }, 'pem_bundle', /PEM/],
  [['/secrets/enable'], { Path: 'errors' }, '', /in use/],
  [token, { TTL: 'soon' }, '', /^TTL: /],
  [token, { 'Number of uses': 'one' }, 'num_uses', /whole number/],
]

export const atFields = () => withCa('errors', async () => {
  await api('POST', 'sys/auth/errors', { type: 'userpass' })
  const page = await enter(keys.root)
  const setFolds = (open) => page.locator('main details').evaluateAll((all, open) => all.forEach((fold) => { fold.open = open }), open)
  await each(cases.map((c) => ({ path: `${c[0][0]} ${c[2]}`, c })), async ({ c: [form, values, name, want] }) => {
    const labels = Object.keys(values), input = field(page, labels.at(-1))
    await openForm(page, form)
    await field(page, labels[0]).waitFor()
    await setFolds(true)
    await fill(page, values)
    await setFolds(false)
    await submit(field(page, labels[0]))
    const alert = page.locator('main').getByRole('alert')
    await expect(alert, 'the error').toHaveText(want, { useInnerText: true })
    const error = await alert.innerText()
    const state = () => input.evaluate((e) => ({
      error: e.ariaDescribedByElements?.at(-1)?.textContent,
      name: e.closest('.field').querySelector('.api-name')?.textContent ?? '',
      focused: e === document.activeElement,
      columns: new Set([...e.form.querySelectorAll('.field')].filter((f) => f.checkVisibility()).map((f) => f.getBoundingClientRect().left)).size,
    }))
    await eventually(state, { error, name, focused: true, columns: 1 }, 'the field')
    if (name === 'token_ttl') await look(page, 'field-error')
  }).finally(() => api('DELETE', 'sys/auth/errors'))
})
