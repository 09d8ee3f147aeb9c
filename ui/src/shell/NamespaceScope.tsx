import { useQuery, useQueryClient } from '@tanstack/react-query'
import { Link, useLocation, useNavigate, useSearch } from '@tanstack/react-router'
import { type ReactNode, useEffect, useState } from 'react'
import { ApiError } from '../api/errors'
import { isWithin, namespacePath } from '../api/namespace'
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
  const { data, error } = useQuery({ ...mounts, enabled: inside && here !== home })
  const refused = here !== home && error instanceof ApiError && error.status !== 0
  if (data || (inside && !refused)) return children // with data, the page may hold unsaved input
  return (
    <div>
      <PageHead title="Namespace not available" />
      <div className="card">
        <Empty icon="folder" title={`This link is for the namespace ${here || 'root'}`}>
          <p>
            {inside
              ? 'The namespace is locked or does not exist, or your token has no access to it.'
              : `You are signed in to ${home}. Sign out, and then sign in to the link’s namespace.`}
          </p>
          {inside && refused && error.status > 404 && <Problem error={error} />}
          <Link className="button" to="/" search={{ namespace: home || undefined }}>
            Go to {home || 'the root namespace'}
          </Link>
        </Empty>
      </div>
    </div>
  )
}
