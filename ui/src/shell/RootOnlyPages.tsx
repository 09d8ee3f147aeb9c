import { Link, useLocation } from '@tanstack/react-router'
import type { ReactNode } from 'react'
import { useNamespace, useSession } from '../api/queries'
import { Empty, PageHead } from '../kit'
import { navEntries } from './nav'

/** Inside a namespace, replaces the pages that are about the whole cluster. */
export function RootOnlyPages({ children }: { children: ReactNode }) {
  const state = useSession()
  const section = useLocation({ select: (l) => `/${l.pathname.split('/')[1]}` })
  const entry = navEntries.find((e) => e.rootOnly && e.to === section)
  if (useNamespace() === '' || !entry) return children
  return (
    <div>
      <PageHead title={entry.label} />
      <div className="card">
        <Empty icon={entry.icon} title="This page is in the root namespace">
          <p>The page applies to the whole cluster, not to a single namespace.</p>
          {state.kind !== 'out' && state.who.home === '' && (
            <Link className="button" to="." search={(old) => ({ ...old, namespace: undefined })}>
              Open it there
            </Link>
          )}
        </Empty>
      </div>
    </div>
  )
}
