import type { LinkProps } from '@tanstack/react-router'
import { expect, test, vi } from 'vitest'
import { awkwardNames } from './pages/secrets/names.testing'

vi.mock('./api/session', () => ({ session: { token: () => '', namespace: () => '', signal: () => undefined, setNamespace: () => {} } }))
for (const name of ['Front', 'Gate', 'NamespaceScope', 'Shell']) vi.doMock(`./shell/${name}`, () => ({ [name]: () => null }))
vi.mock('./kit', () => ({ Loading: () => null, Problem: () => null }))

const origin = 'https://vault.test'
const history = { state: null, pushState: () => {}, replaceState: () => {} }
vi.stubGlobal('location', new URL('/ui/', origin))
vi.stubGlobal('history', history)
vi.stubGlobal('window', { history, origin, addEventListener: () => {}, removeEventListener: () => {} })
vi.stubGlobal('sessionStorage', { getItem: () => null })

const { router } = await import('./router')
const { request } = await import('./api/client')
const { createHistory, unaddressableName } = await import('./shell/address')
const { fromVault } = await import('./shell/vaultLinks')

const hrefOf = (link: LinkProps) => router.history.createHref(router.buildLocation(link as never).publicHref)

/** The page that a browser opens for an address. */
function open(href: string) {
  vi.stubGlobal('location', new URL(href, origin))
  const opened = createHistory()
  const location = router.parseLocation(opened.location)
  opened.destroy()

  const match = router.matchRoutes(location).at(-1)
  return { route: match?.fullPath, params: match?.params ?? {}, search: location.search }
}

const names = awkwardNames(104, 400)
const routes = Object.values(router.routesById)
  .filter((route) => route.id.startsWith('/shell/') && route.id.includes('$'))
  .map((route) => route.fullPath as string)

function paramsFor(route: string, name: string, path: string) {
  const keys = [...route.matchAll(/\$(\w*)/g)].map(([, key]) => key)
  return Object.fromEntries(keys.map((key) => (key ? [key, name] : ['_splat', path])))
}

test.each(routes)('a link to %s opens the name that it was built for', (route) => {
  for (const [i, name] of names.entries()) {
    const params = paramsFor(route, name, i % 2 === 0 ? name : `${names.at(-i)}/${name}`)
    for (const search of [{}, { path: name }]) {
      const href = hrefOf({ to: route, params, search } as LinkProps)
      expect(open(href), href).toMatchObject({ route, params, search })
    }
  }
})

test.each(routes)('a link to %s refuses a name that a browser would resolve', (route) => {
  for (const name of ['.', '..', 'a/../db', './db', 'db/..', 'a//db', '/db']) {
    const page = open(hrefOf({ to: route, params: paramsFor(route, name, name) } as LinkProps))
    expect(page.route).toBe(route)
    expect(unaddressableName(page.params)).toBe(name)
  }
})

test('bookmarked addresses stay as they are', () => {
  const href = '/ui/secrets/team%2Fkv%2F/show/a%20b/100%25?namespace=team'
  const link = { to: '/secrets/$mount/show/$', params: { mount: 'team/kv/', _splat: 'a b/100%' }, search: { namespace: 'team' } } as const
  expect(hrefOf(link)).toBe(href)
  expect(open(href).params).toMatchObject(link.params)
  expect([open('/ui').route, open('/ui/').route]).toEqual(['/', '/'])
})

test('a link of Vault’s UI keeps its name', () => {
  for (const name of names) {
    const href = `/ui${fromVault(`secrets/secret/show/${encodeURIComponent(name)}`)}`
    expect(open(href).params).toMatchObject({ _splat: name })
  }
})

test('a request reaches the path that it names', async () => {
  const fetch = vi.fn(async (_: string) => new Response('{}'))
  vi.stubGlobal('fetch', fetch)

  for (const name of names) {
    await request('GET', `secret/${name}/${name}`, { query: { after: name } })
    const url = new URL(fetch.mock.lastCall?.[0] ?? '', origin)
    expect(url.pathname.split('/').map(decodeURIComponent)).toEqual(['', 'v1', 'secret', name, name])
    expect(url.searchParams.get('after')).toBe(name)
  }
})
