// What the PKI steps share: temporary mounts, openssl, and reading a page.
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { api, eventually } from './lib.mjs'

const directory = mkdtempSync(join(process.env.HOME, 'openssl-'))

export const readFile = (name) => readFileSync(join(directory, name), 'utf8')

/** Writes `files`, and runs openssl next to them. Throws if it fails. */
export function openssl(command, files = {}) {
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text + '\n')
  return execFileSync('openssl', command.split(' '), { cwd: directory, encoding: 'utf8', stdio: 'pipe' })
}

/** A new CSR. Its key is in NAME.key. */
export const newCsr = (name) => openssl(`req -new -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout ${name}.key -subj /CN=${name}`)

/** Mounts an engine with the root "root" and the role "web", calls `use` with the root, and removes the engine. */
export async function withCa(mount, use, namespace = '') {
  await api('POST', `${namespace}sys/mounts/${mount}`, { type: 'pki', config: { max_lease_ttl: '87600h' } })
  try {
    const { data } = await api('POST', `${namespace}${mount}/root/generate/internal`, { common_name: 'Example Root', issuer_name: 'root', key_type: 'ec', ttl: '87600h' })
    await api('POST', `${namespace}${mount}/roles/web`, { allowed_domains: ['example.com'], allow_subdomains: true, key_type: 'ec' })
    await use(data)
  } finally {
    await api('DELETE', `${namespace}sys/mounts/${mount}`)
  }
}

/** Creates a namespace, calls `use` with its prefix for API paths, and deletes it. */
export async function withNamespace(name, use) {
  await api('POST', `sys/namespaces/${name}`, {})
  try {
    await use(`${name}/`)
  } finally {
    await api('DELETE', `sys/namespaces/${name}`)
  }
}

export const read = async (path) => (await api('GET', path)).data

/** The visible value of a fact. */
export const fact = (page, name) => page.locator(`dt:text-is("${name}") + dd`).filter({ visible: true }).innerText().then((t) => t.replaceAll('\n', ' '))

export const factIs = (page, name, want) => eventually(() => fact(page, name), want, name)

/** The time that a fact shows, in milliseconds. */
export const timeOf = async (page, name) => Date.parse(await page.locator(`dt:text-is("${name}") + dd time`).getAttribute('datetime'))

export const press = (scope, name) => scope.getByRole('button', { name, exact: true }).click()

export const openTab = (page, name) => page.getByRole('tab', { name, exact: true }).click()

/** The text of a visible code block. */
export const block = (page, name) => page.getByRole('group', { name, exact: true }).innerText()

/** Presses a button, and returns the file that it downloads. */
export async function download(page, name) {
  const [file] = await Promise.all([page.waitForEvent('download'), press(page, name)])
  return readFileSync(await file.path(), 'utf8')
}
