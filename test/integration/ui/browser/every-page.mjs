// Visits every page by following links and tabs. No page may show a raw error or value, have an accessibility fault, or be wider than a phone.
import { readFileSync } from 'node:fs'
import { absent, api, both, check, enter, equal, keys, sampled, setting, settled } from './lib.mjs'
import { noRawError, noRawValue } from './raw-output.mjs'
import { adaToken, password, withSampleData } from './sample-data.mjs'

/** The routes inside the shell, from the router's source: a new page is walked, or this test fails. */
const routes = [...readFileSync(new URL('../../../../ui/src/router.tsx', import.meta.url), 'utf8').matchAll(/\bpage\('([^']+)'/g)].map((m) => m[1])
const pattern = (route) => new RegExp(`^${route.replace(/\/\$$/, '(/.*)?').replace(/\$\w+/g, '[^/]+')}$`)
const routeOf = (path) => routes.find((route) => route === path) ?? routes.find((route) => pattern(route).test(path))

/** No link leads to these in this cluster. */
const unlinked = ['/account']
/** These need a loaded snapshot or a bucket, or open from a menu. recover.mjs, backup.mjs and secret-readers.mjs check them. */
const elsewhere = ['/recover/$mount/list/$', '/recover/$mount/show/$', '/cluster/bucket/$name', '/secrets/$mount/readers/$']

/** URLs that differ only in the name of a record show the same page, so one of them is enough. */
function kindOf(href) {
  const url = new URL(href, 'http://ui')
  const path = decodeURIComponent(url.pathname.replace(/^\/ui/, '').replaceAll('%2F', '')).replace(/(.)\/$/, '$1') || '/'
  const route = routeOf(path)
  const [, , mount, , collection = '', name] = path.split('/')
  if (!route?.includes('$') || route.endsWith('/list/$')) return { route, kind: path }
  if (route.includes('/edit/$name')) return { route, kind: path.replace(/\/edit\/.*/, '/edit') }
  return { route, kind: mount === 'secret' || route.includes('$id') ? route : route.startsWith('/secrets') ? `/${mount}/${collection}${name ? '/one' : ''}` : path }
}

/** The routes whose colour contrast has been checked. */
const coloured = new Set()

async function checkAppearance(page, name) {
  const { route } = kindOf(page.url())
  await both(page, name, { fullPage: true, rules: true, colours: !sampled || !coloured.has(route) })
  coloured.add(route)

  await page.setViewportSize({ width: 360, height: 720 })
  await both(page, `${name}-phone`, { fullPage: true, rules: false })
  await page.setViewportSize({ width: 1280, height: 820 })
}

const denial = /your token (has no access|is not allowed|may not|needs|cannot)|why was this denied/i

/** Checks the page, and returns its links. */
async function inspect(page, who, name) {
  await noRawError(page)
  await noRawValue(page)
  const seesEverything = who === 'root' || who === 'admin' // a namespace's administrator is told what only the root offers
  if (seesEverything) await absent(page.locator('main').getByText(denial).filter({ visible: true }), 'denials')
  if (who === 'root' || who === 'user' || !sampled) await checkAppearance(page, name) // the others see the same pages as root
  return page.locator('main a, nav[aria-label="Main"] a').evaluateAll((all) => all.map((a) => a.getAttribute('href')).filter((href) => href.startsWith('/ui/')))
}

/** Inspects the page with each of its tabs selected, and returns all links. */
async function inspectTabs(page, who, name) {
  await settled(page)
  const links = []
  const seen = new Set()
  for (;;) {
    const tabs = await page.getByRole('tab').allInnerTexts()
    const next = tabs.findLast((tab) => !seen.has(tab)) // nested tabs come last, and must be visited while they show
    if (!next && seen.size > 0) return links
    if (next) await page.getByRole('tab', { name: next, exact: true }).last().click()
    seen.add(next)
    links.push(...await inspect(page, who, next ? `${name}-${next.replace(/\W+/g, '-')}` : name))
  }
}

/** Returns the routes that it visited. */
async function walk(who, token, namespace, note) {
  const query = namespace && `?namespace=${namespace}`
  const page = await enter(token, '/' + query)
  const queue = ['/', ...(who === 'user' ? ['/account'] : unlinked)].map((path) => `/ui${path}${query}`)
  const kinds = new Set(), visited = new Set(), faults = []
  page.on('response', (response) => {
    if (who !== 'user' && response.status() === 403) faults.push(`${page.url()} was denied ${response.url()}`)
  })
  for (const href of queue) {
    const { route, kind } = kindOf(href)
    if ((new URL(href, 'http://ui').searchParams.get('namespace') ?? '') !== namespace) faults.push(`the link ${href} leaves the namespace`)
    if (kinds.has(kind)) continue
    kinds.add(kind)
    visited.add(route)
    await page.evaluate((to) => history.pushState(history.state, '', to), href) // the router follows, without a reload
    try {
      queue.push(...await inspectTabs(page, who, `walk-${who}${kind.replace(/\W+/g, '-')}`))
    } catch (e) {
      faults.push(`${href}: ${e.message}`)
      await page.setViewportSize({ width: 1280, height: 820 })
    }
  }
  equal([...new Set(faults)], [], 'faults')
  note(`${kinds.size} pages`)
  return visited
}

/** Adds the mounts and records that only an administrator sees. */
async function addTheRest(prefix) {
  const post = (path, body = {}) => api('POST', prefix + path, body)
  const { secret, auth } = (await api('GET', `${prefix}sys/internal/ui/mounts`)).data // an earlier walk may have added them
  for (const type of ['kubernetes', 'ldap']) if (!secret[`${type}/`]) await post(`sys/mounts/${type}`, { type })
  for (const type of ['kubernetes', 'approle', 'jwt', 'oidc', 'ldap', 'github', 'cert']) if (!auth[`${type}/`]) await post(`sys/auth/${type}`, { type })
  await post('auth/kubernetes/config', setting.kubernetes.config)
  await post('auth/kubernetes/role/longhorn', { bound_service_account_names: ['default'], bound_service_account_namespaces: ['longhorn-system'], token_policies: ['payments'] })
  await post('auth/approle/role/ci', { token_policies: ['payments'] })
  await post('pki/issue/web', { common_name: 'shop.example.com' })
  await post('identity/group', { name: 'payments' })
  await post('identity/oidc/client/grafana', { redirect_uris: ['https://grafana.example.com/login/generic_oauth'], assignments: ['allow_all'] })
  await post('sys/policies/password/digits', { policy: 'length = 12\nrule "charset" { charset = "0123456789" }' })
  await post('auth/userpass/users/newcomer', { password: 'never used' })
  await adaToken(prefix) // creates her entity
}

export const asRoot = withSampleData(async (note) => {
  await addTheRest('')
  const visited = await walk('root', keys.root, '', note)
  equal(routes.filter((route) => !visited.has(route) && !elsewhere.includes(route)), [], 'routes that the walk did not reach')
})

/** The administrator's policy, from the source that creates it. */
const adminPolicyIn = (file) => readFileSync(new URL(`../../../../${file}`, import.meta.url), 'utf8').match(/`(path "\*" [^`]+)`/)[1]

/** The web UI and `vault operator setup` create the same administrator. No page may deny her anything. */
export const asAdministrator = withSampleData(async (note) => {
  const policy = adminPolicyIn('ui/src/pages/setup/admin.ts')
  equal(adminPolicyIn('internal/cli/commands/setup/config.go'), policy, 'the policy of the recommended set-up')

  await addTheRest('')
  await api('POST', 'sys/policies/acl/strongroom-admin', { policy })
  await api('POST', 'auth/userpass/users/admin', { password, token_policies: ['strongroom-admin'] })
  const { auth } = await api('POST', 'auth/userpass/login/admin', { password }, '')
  await api('GET', 'sys/leases/lookup?list=true', undefined, auth.client_token)
  const mayDisable = await api('POST', `identity/entity/id/${auth.entity_id}`, { disabled: true }, auth.client_token).then(() => true, () => false)
  equal(mayDisable, false, 'she can lock herself out')

  const visited = await walk('admin', auth.client_token, '', note)
  check(visited.size > 15, `the walk reached only ${[...visited]}`)
})

export const withFewRights = withSampleData(async (note) => {
  const visited = await walk('user', await adaToken(), '', note)
  check(visited.has('/secrets/$mount/edit/$'), `she reached only ${[...visited]}`)
})

/** As the namespace's own administrator, whose rule for every path includes the pages that only the root has. */
export const inNamespace = withSampleData(async (note) => {
  await addTheRest('team-a/')
  await api('POST', 'team-a/sys/policies/acl/admin', { policy: 'path "*" { capabilities = ["create", "read", "update", "patch", "delete", "list", "scan", "sudo"] }' })
  const { auth } = await api('POST', 'team-a/auth/token/create', { policies: ['admin'] })
  const visited = await walk('namespace', auth.client_token, 'team-a', note)
  check(visited.size > 15, `the walk reached only ${[...visited]}`)
}, ['team-a'])
