// The tab "Use it" shows a command and a pod's setting that deliver the secret as variables.
import { mkdtempSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fill, look, withMount } from './form-lib.mjs'
import { absent, api, both, button, enter, eventually, expect, keys } from './lib.mjs'
import { run } from './links.mjs'

const command = (page) => page.getByRole('group', { name: 'Run a program with the keys as variables' })

/** Stores a secret in the namespace, and opens its tab. */
async function store(mount, path, data) {
  const encoded = path.split('/').map(encodeURIComponent).join('/')
  const isVersioned = mount === 'two'
  await api('POST', `running/${mount}/${isVersioned ? 'data/' : ''}${encoded}`, isVersioned ? { data } : data)

  const page = await enter(keys.root, `/secrets/${encodeURIComponent(`${mount}/`)}/show/${encoded}?namespace=running`)
  await page.getByText(Object.keys(data)[0], { exact: true }).waitFor()
  await page.getByRole('tab', { name: 'Use it' }).click()
  return page
}

export async function runAndEnvFrom() {
  const directory = mkdtempSync(join(process.env.HOME, 'app-'))
  writeFileSync(join(directory, 'your-app'), '#!/bin/sh\nenv | grep =hush | LC_ALL=C sort\n', { mode: 0o755 })

  await api('POST', 'sys/namespaces/running')
  try {
    await api('POST', 'running/sys/mounts/two', { type: 'kv-v2' })
    await api('POST', 'running/sys/mounts/v=1', { type: 'kv' })

    for (const [mount, path, data, want] of [
      ['two', 'db', { PASSWORD: 'hush1', user: 'hush2' }, 'PASSWORD=hush1\nuser=hush2\n'],
      ['two', 'data/db', { PASSWORD: 'hush3' }, 'PASSWORD=hush3\n'],
      ['two', "it's $HOME ", { 'a-b': 'hush4', a_b: 'hush5', "1 '#": 'hush6' }, '_1___=hush6\na_b=hush5\na_b_2=hush4\n'],
      ['v=1', 'data/db', { PASSWORD: 'hush7' }, 'PASSWORD=hush7\n'],
    ]) {
      const page = await store(mount, path, data)
      await eventually(async () => run(await command(page).innerText(), directory), want, `the variables of ${mount}/${path}`)
      await page.close()
    }

    const page = await store('two', 'db#user', { PASSWORD: 'hush8' })
    await page.getByText('cannot read a path that contains').waitFor()
    await absent(command(page), 'a command that would read another secret')

    await page.getByLabel('Kubernetes namespace').fill('shop')
    await page.getByLabel('Server address').fill('http://vault.vault:8200')
    await page.getByLabel('Name of the Secret').fill('shop-db')
    await expect(page.getByRole('group', { name: 'In the pod’s container' })).toHaveText("envFrom: - secretRef: name: 'shop-db'")
    await both(page, 'use-it-env-from')
  } finally {
    await api('DELETE', 'sys/namespaces/running')
  }
}

/** Through a port-forward, nothing says where the operator reaches the server. */
export const serverAddress = () => withMount('addressed', 'kv', async () => {
  await api('POST', 'addressed/db', { a: 'b' })
  const page = await enter(keys.root, '/secrets/addressed%2F/show/db?tab=use')
  await page.evaluate(() => localStorage.clear())
  await page.reload()

  await page.getByLabel('Role', { exact: true }).selectOption('other')
  await fill(page, { 'Kubernetes namespace': 'shop', 'Name of the role': 'shop' })
  await expect(page.getByLabel('Server address')).toHaveValue('')
  await expect(button(page, 'Download the manifest')).toBeDisabled()
  await look(page, 'use-it-address')

  await fill(page, { 'Server address': 'https://secrets.platform:8200' })
  await expect(page.getByRole('group', { name: 'VaultSecret manifest', exact: true })).toContainText("address: 'https://secrets.platform:8200'")
  await button(page, 'Download the manifest').click()
  await page.reload()
  await expect(page.getByLabel('Server address')).toHaveValue('https://secrets.platform:8200')
})
