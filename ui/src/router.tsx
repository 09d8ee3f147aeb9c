import './shell/initialUrl'
import { createRootRoute, createRoute, createRouter, Link, lazyRouteComponent, Outlet, redirect, retainSearchParams } from '@tanstack/react-router'
import { Loading, Problem } from './kit'
import { createHistory, markUnaddressable } from './shell/address'
import { Front } from './shell/Front'
import { Gate } from './shell/Gate'
import { NamespaceScope } from './shell/NamespaceScope'
import { Shell } from './shell/Shell'
import { enterUrlNamespace, parseSearch, stringifySearch } from './shell/urlNamespace'
import { fromVault } from './shell/vaultLinks'

// Every page of the UI, each loaded when it is first asked for. A mount's path may hold slashes: as $mount it is one segment, encoded.

enterUrlNamespace()

// Every link keeps the namespace, unless it names one. Undefined is the root namespace.
const root = createRootRoute({
  component: Outlet,
  validateSearch: (search): Record<string, string | undefined> => search as Record<string, string>,
  search: { middlewares: [retainSearchParams<Record<string, string | undefined>>(['namespace'])] },
})

// A provider of identities sends its window here; it needs no session. Without a method it is Vault's address of the sign-in.
const oidcCallback = createRoute({
  getParentRoute: () => root,
  path: '/vault/auth/$',
  beforeLoad: ({ params }) => {
    if (!params._splat) throw redirect({ href: `/secrets${location.search}` })
  },
  component: lazyRouteComponent(() => import('./pages/start/OidcCallback')),
})

// Applications send people here to sign in.
const authorize = createRoute({
  getParentRoute: () => root,
  path: '/vault/identity/oidc/provider/$name/authorize',
  component: lazyRouteComponent(() => import('./pages/oidc/Authorize')),
})

// The command line sends people here for their passkey.
const passkey = createRoute({ getParentRoute: () => root, path: '/passkey', component: lazyRouteComponent(() => import('./pages/start/Passkey')) })

// Links that were made for Vault's own UI.
const vault = createRoute({
  getParentRoute: () => root,
  path: '/vault/$',
  beforeLoad: () => {
    throw redirect({ href: fromVault(location.pathname.replace(/^\/ui\/vault\//, '')) + location.search })
  },
})

const shell = createRoute({
  getParentRoute: () => root,
  id: 'shell',
  component: () => (
    <Gate>
      <NamespaceScope>
        <Shell />
      </NamespaceScope>
    </Gate>
  ),
})
// A page starts anew for each record, so that input for one can never be saved to another.
const page = <P extends string>(path: P, load: () => Promise<{ default: () => React.ReactNode }>) =>
  createRoute({
    getParentRoute: () => shell,
    path,
    params: { stringify: markUnaddressable },
    component: lazyRouteComponent(load),
    remountDeps: ({ params }) => params,
  })

const home = page('/', () => import('./pages/start/Start'))
const unwrap = createRoute({ getParentRoute: () => root, path: '/unwrap', component: lazyRouteComponent(() => import('./pages/secrets/Unwrap')) })

const pages = [
  page('/administrator', () => import('./pages/setup/Administrator')),
  page('/secrets', () => import('./pages/secrets/Engines')),
  page('/secrets/enable', () => import('./pages/secrets/Enable')),
  page('/secrets/stale', () => import('./pages/stale/StalePage')),
  page('/secrets/$mount/list/$', () => import('./pages/secrets/Browse')),
  page('/secrets/$mount/show/$', () => import('./pages/secrets/Secret')),
  page('/secrets/$mount/edit/$', () => import('./pages/secrets/Edit').then((m) => ({ default: m.EditSecret }))),
  page('/secrets/$mount/create/$', () => import('./pages/secrets/Edit').then((m) => ({ default: m.CreateSecret }))),
  page('/policies', () => import('./pages/policies/Policies')),
  page('/policies/create', () => import('./pages/policies/Edit').then((m) => ({ default: m.CreatePolicy }))),
  page('/policies/edit/$name', () => import('./pages/policies/Edit').then((m) => ({ default: m.EditPolicy }))),
  page('/policies/passwords/create', () => import('./pages/policies/Passwords').then((m) => ({ default: m.CreatePassword }))),
  page('/policies/passwords/edit/$name', () => import('./pages/policies/Passwords').then((m) => ({ default: m.EditPassword }))),
  page('/auth', () => import('./pages/auth/Methods')),
  page('/auth/$mount', () => import('./pages/auth/Method')),
  page('/auth/$mount/$of/create', () => import('./pages/auth/Item').then((m) => ({ default: m.CreateItem }))),
  page('/auth/$mount/$of/edit/$name', () => import('./pages/auth/Item').then((m) => ({ default: m.EditItem }))),
  page('/tokens', () => import('./pages/tokens/Tokens')),
  page('/identity', () => import('./pages/identity/Identity')),
  page('/identity/entity/$id', () => import('./pages/identity/One').then((m) => ({ default: m.EntityPage }))),
  page('/identity/user/$mount/$name', () => import('./pages/identity/people/UserPage')),
  page('/identity/group/$id', () => import('./pages/identity/One').then((m) => ({ default: m.GroupPage }))),
  page('/factors', () => import('./pages/factors/Factors')),
  page('/account', () => import('./pages/account/Account')),
  page('/oidc', () => import('./pages/oidc-provider/OidcProvider')),
  page('/oidc/$kind/create', () => import('./pages/oidc-provider/OidcRecord')),
  page('/oidc/$kind/edit/$name', () => import('./pages/oidc-provider/OidcRecord')),
  page('/namespaces', () => import('./pages/namespaces/Namespaces')),
  page('/quotas', () => import('./pages/quotas/Quotas')),
  page('/cluster', () => import('./pages/cluster/Cluster')),
  page('/cluster/snapshots', () => import('./pages/cluster/Cluster').then((m) => ({ default: m.ClusterSnapshots }))),
  page('/cluster/bucket', () => import('./pages/snapshots/Bucket')),
  page('/cluster/bucket/$name', () => import('./pages/snapshots/Bucket')),
  page('/recover', () => import('./pages/recover/Recover')),
  page('/recover/$mount/list/$', () => import('./pages/recover/Folder')),
  page('/recover/$mount/show/$', () => import('./pages/recover/Item')),
  page('/kubernetes', () => import('./pages/kubernetes/Kubernetes')),
  page('/secrets/$mount/readers/$', () => import('./pages/audit/Readers')),
  page('/audit', () => import('./pages/audit/Audit')),
] as const

export const router = createRouter({
  history: createHistory(),
  parseSearch,
  stringifySearch,
  routeTree: root.addChildren([oidcCallback, authorize, passkey, vault, unwrap, shell.addChildren([home, ...pages])]),
  defaultPreload: 'intent',
  defaultPendingComponent: Loading,
  defaultErrorComponent: ({ error, reset }) => <Problem error={error} retry={reset} />,
  defaultNotFoundComponent: () => (
    <Front>
      <div className="front-card stack">
        <h1>Page not found</h1>
        <p className="muted">Check the address. The page may exist only in a different version of Strongroom.</p>
        <Link className="button primary wide" to="/secrets">
          Go to secrets
        </Link>
      </div>
    </Front>
  ),
})

declare module '@tanstack/react-router' {
  interface Register {
    router: typeof router
  }
}
