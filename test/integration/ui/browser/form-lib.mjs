// What the steps for SSH, TOTP and the OIDC provider share.
import { field } from './form-fixtures.mjs'
import { absent, api, both, enter, keys, lacksText, nodes, tokenWith } from './lib.mjs'

export const click = (page, role, name) => page.getByRole(role, { name, exact: true }).click()

/** Fills the visible fields with these labels. */
export async function fill(page, values) {
  for (const [label, text] of Object.entries(values)) await field(page, label).fill(text)
}

/** The chips beside the input of a policy field. */
export const chips = (input) => input.locator('..').locator('.badge').allTextContents()

/** The value next to a label in a visible list of facts. */
export const fact = (page, label) => page.locator(`dt:text-is("${label}") + dd`).filter({ visible: true })

export const snippet = (page, title) => page.getByRole('group', { name: title, exact: true }).innerText()

/** Checks the page in both themes, wide and on a phone. */
export async function look(page, name) {
  await page.locator('main .spinner').filter({ visible: true }).first().waitFor({ state: 'hidden' })
  await both(page, name)
  const wide = page.viewportSize()
  await page.setViewportSize({ width: 360, height: 900 })
  await both(page, `small-${name}`)
  await page.setViewportSize(wide)
}

/** Signs in with only these rules, and clicks the entry `name` of `mount` on the start page. */
export async function openFromStart(rules, mount, name) {
  const page = await enter(await tokenWith(rules, 'few-rights'), '/')
  await page.getByRole('group', { name: mount }).getByRole('link', { name: new RegExp(`^${name} `) }).click()
  await page.getByRole('heading', { name, level: 1 }).waitFor()
  return page
}

/** Fails if the page shows an error, or mentions missing rights. */
export async function checkNoComplaint(page) {
  await lacksText(page.locator('main'), /denied|your token|no access|administrator/i, 'the page mentions rights')
  await absent(page.getByRole('alert'), 'errors')
}

/** Calls `use` with a new mount, and removes it. */
export async function withMount(path, type, use) {
  await api('POST', `sys/mounts/${path}`, { type })
  try { await use() } finally { await api('DELETE', `sys/mounts/${path}`) }
}

/** Calls `use` with a new namespace, and removes it. */
export async function withNamespace(name, use) {
  await api('POST', `sys/namespaces/${name}`, {})
  try { await use() } finally { await api('DELETE', `sys/namespaces/${name}`) }
}

export const isGone = async (path) => (await fetch(`${nodes[0]}/v1/${path}`, { headers: { 'X-Vault-Token': keys.root } })).status === 404
