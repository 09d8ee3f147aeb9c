// The size of pages, the number of their requests, and a folder with 20,000 secrets.
import { api, both, check, enter, equal, keys, nodes, open } from './lib.mjs'

/** The first page is small. The browser runs already; its cache is empty. */
export async function firstPageBudget(note) {
  const sizes = new Map()
  const times = []
  for (let i = 0; i < 3; i++) {
    const page = await open(nodes[0] + '/ui/vault/auth/none') // warms up nothing but the connection
    const cdp = await page.context().newCDPSession(page)
    await cdp.send('Network.enable')
    await cdp.send('Network.setCacheDisabled', { cacheDisabled: true })
    cdp.on('Network.loadingFinished', (e) => sizes.set(`${i} ${e.requestId}`, e.encodedDataLength))
    const began = Date.now()
    await page.goto(nodes[0] + '/ui/')
    await page.getByLabel('Token', { exact: true }).fill('x')
    times.push(Date.now() - began)
    await page.close()
  }
  const kib = [...sizes.values()].reduce((a, b) => a + b, 0) / times.length / 1024
  times.sort((a, b) => a - b)
  note(`first page: ${kib.toFixed(0)} KiB, usable after ${times.join(', ')} ms`)
  const page = await open(nodes[0] + '/ui/')
  await page.getByLabel('Token', { exact: true }).waitFor()
  const files = await page.evaluate(() => performance.getEntriesByType('resource').map((e) => e.name).filter((n) => new URL(n).pathname.startsWith('/ui/')))
  let gzipped = 0 // as a client is given it that takes no Brotli
  for (const name of [nodes[0] + '/ui/', ...new Set(files)]) {
    const answer = await fetch(name, { method: 'HEAD', headers: { 'Accept-Encoding': 'gzip' } })
    equal(answer.headers.get('content-encoding'), 'gzip', `form of ${name}`)
    gzipped += Number(answer.headers.get('content-length'))
  }
  note(`${(gzipped / 1024).toFixed(0)} KiB gzipped`)
  check(kib > 20 && gzipped > 20 * 1024 && gzipped < 400 * 1024, `the first page is ${gzipped} bytes gzipped, ${kib} KiB sent`)
}

/** No page is much larger than the first, or asks many times what its reader may do. */
export async function pageBudgets(note) {
  const worst = { size: 0, ms: 0 }
  for (const type of ['pki', 'database']) await api('POST', 'sys/mounts/budget-' + type, { type })
  for (const path of ['/secrets', '/policies', '/policies/passwords/create', '/auth', '/identity', '/tokens', '/namespaces', '/cluster', '/kubernetes', '/quotas', '/audit',
    '/secrets/budget-pki%2F/list/', '/secrets/budget-pki%2F/show/root', '/secrets/budget-pki%2F/show/intermediate', '/secrets/budget-database%2F/list/', '/secrets/budget-database%2F/show/config']) {
    const began = Date.now()
    const page = await enter(keys.root, path)
    await page.getByRole('heading', { level: 1 }).waitFor()
    const ms = Date.now() - began
    await page.waitForLoadState('networkidle')
    const loaded = await page.evaluate(() => performance.getEntriesByType('resource').map((e) => e.name))
    const questions = loaded.filter((n) => n.endsWith('/sys/capabilities-self')).length
    check(questions > 0 && questions <= 6, `${path} asks ${questions} times for capabilities`)
    const files = loaded.filter((n) => new URL(n).pathname.startsWith('/ui/assets/'))
    let gzipped = 0
    for (const name of new Set(files)) gzipped += Number((await fetch(name, { method: 'HEAD', headers: { 'Accept-Encoding': 'gzip' } })).headers.get('content-length'))
    check(gzipped > 20 * 1024 && gzipped < 400 * 1024, `${path} takes ${gzipped} bytes gzipped`)
    if (gzipped > worst.size) Object.assign(worst, { size: gzipped, path })
    worst.ms = Math.max(worst.ms, ms)
    await page.close()
  }
  for (const type of ['pki', 'database']) await api('DELETE', 'sys/mounts/budget-' + type)
  note(`the largest page is ${worst.path}, ${(worst.size / 1024).toFixed(0)} KiB gzipped; the slowest was there after ${worst.ms} ms`)
}

export async function largeFolder(note) {
  await api('POST', 'sys/mounts/many', { type: 'kv', options: { version: '1' } })
  await api('POST', 'many/key-19987', { k: 'v' })
  const page = await enter(keys.root)
  await page.route('**/v1/many?list=true', async (route) => { // what the server says of one name, with all of them: writing them takes it half a minute
    const response = await route.fetch()
    const answer = await response.json()
    await route.fulfill({ response, json: { ...answer, data: { keys: Array.from({ length: 20_000 }, (_, i) => `key-${String(i).padStart(5, '0')}`) } } })
  })
  const began = Date.now()
  await page.getByRole('link', { name: 'many/' }).click()
  await page.getByRole('link', { name: 'key-00000' }).waitFor()
  note(`20,000 names listed in ${Date.now() - began} ms`)
  const slowest = await page.evaluate(async () => {
    const box = document.querySelector('.keys')
    let last = performance.now(), worst = 0
    for (let i = 0; i < 120; i++) {
      box.scrollTop += 4000
      await new Promise(requestAnimationFrame)
      const now = performance.now()
      worst = Math.max(worst, now - last)
      last = now
    }
    return Math.round(worst)
  })
  const items = await page.locator('.keys li').count()
  note(`slowest frame while scrolling ${slowest} ms, ${items} of the names exist at once`)
  check(items < 120, `${items} names are in the document at once`)
  const typed = Date.now()
  await page.getByRole('searchbox').fill('19987')
  await page.getByText('1 of 20,000').waitFor()
  note(`filtered in ${Date.now() - typed} ms`)
  await both(page, 'many')
  await page.keyboard.press('Enter')
  await page.getByRole('heading', { name: 'key-19987', level: 1 }).waitFor()
}
