import { useQuery, useQueryClient } from '@tanstack/react-query'
import { Link, useLocation, useNavigate, useSearch } from '@tanstack/react-router'
import { type ReactNode, useEffect, useState } from 'react'
import { ApiError, isOutage } from '../api/errors'
import { isWithin, namespacePath } from '../api/namespace'
import { retryDelay } from '../api/outage'
import { mounts, useNamespace, useSession } from '../api/queries'
import { session } from '../api/session'
import { Empty, Loading, PageHead, Problem } from '../kit'

/** Milliseconds in which the unfinished actions of the previous namespace run into their cancelled requests. */
const unwindDelay = 50

/** Renders `children` once the session is in the URL's namespace. No page, cached response or running action survives a switch. */
export function NamespaceScope({ children }: { children: ReactNode }) {
  const linked = namespacePath(useSearch({ strict: false }).namespace)
  const current = useNamespace()
  const client = useQueryClient()
  const redirecting = useDefaultNamespace(linked)
  useEffect(() => {
    if (redirecting || linked === current) return
    session.cancelRequests()
    const timer = setTimeout(() => {
      client.removeQueries({ predicate: (query) => query.queryKey[0] !== 'seal-status' })
      session.setNamespace(linked)
    }, unwindDelay)
    return () => {
      clearTimeout(timer)
      session.setNamespace(session.namespace()) // allows requests again, if the user came back first
    }
  }, [redirecting, linked, current, client])
  return redirecting || linked !== current ? <Loading /> : children
}

/** A URL that names neither a namespace nor a record opens where the user signed in. Returns true until the URL says so. */
function useDefaultNamespace(linked: string) {
  const state = useSession()
  const navigate = useNavigate()
  const isOverview = useLocation({ select: (l) => /^\/[^/]*\/?$/.test(l.pathname) })
  const [namespace, setNamespace] = useState(() => (isOverview && !linked && state.kind !== 'out' ? session.namespace() || state.who.home : ''))
  useEffect(() => {
    if (linked) setNamespace('')
    else if (namespace) void navigate({ to: '.', search: (old) => ({ ...old, namespace }), replace: true })
  }, [linked, namespace, navigate])
  return !linked && namespace !== ''
}

/** Replaces a page whose namespace the token cannot enter. It never shows a record of the same name from another namespace. */
export function ReachableNamespace({ children }: { children: ReactNode }) {
  const state = useSession()
  const here = useNamespace()
  const home = state.kind === 'out' ? '' : state.who.home
  const inside = isWithin(here, home)
  const { data, error, failureReason } = useQuery({
    ...mounts,
    enabled: inside && here !== home,
    refetchInterval: ({ state }) => isOutage(state.error) && retryDelay,
  })

  // A locked namespace responds like a server in an outage, and its error says which it is.
  const failure = error ?? failureReason
  if (!data && inside && here !== home && isOutage(failure)) {
    return (
      <div>
        <PageHead title="Namespace not available" about="This page continues by itself when the namespace is back." />
        <div className="stack">
          <Problem error={failure} />
          <div>
            <HomeLink home={home} />
          </div>
        </div>
      </div>
    )
  }

  const refused = here !== home && error instanceof ApiError
  if (data || (inside && !refused)) return children // with data, the page may hold unsaved input
  return (
    <div>
      <PageHead title="Namespace not available" />
      <div className="card">
        <Empty icon="folder" title={`This link is for the namespace ${here || 'root'}`}>
          <p>
            {inside
              ? 'The namespace does not exist, or your token has no access to it.'
              : `You are signed in to ${home}. Sign out, and then sign in to the link’s namespace.`}
          </p>
          <HomeLink home={home} />
        </Empty>
      </div>
    </div>
  )
}

function HomeLink({ home }: { home: string }) {
  return (
    <Link className="button" to="/" search={{ namespace: home || undefined }}>
      Go to {home || 'the root namespace'}
    </Link>
  )
}
