import { useQuery } from '@tanstack/react-query'
import { lazy, Suspense } from 'react'
import { mounts } from '../../api/queries'
import { Empty, Loading, PageHead } from '../../kit'
import { Crumbs } from './Crumbs'
import { Requests } from './Requests'

/** The pages of secrets engines, by type. Auth methods with the same type names have theirs in pages/auth. */
const pages = new Map([
  ['database', lazy(() => import('../database/Database'))],
  ['kubernetes', lazy(() => import('../kubernetes-engine/KubernetesEngine'))],
  ['ldap', lazy(() => import('../ldap/Ldap'))],
  ['openldap', lazy(() => import('../ldap/Ldap'))],
  ['pki', lazy(() => import('../pki/Pki'))],
  ['ssh', lazy(() => import('../ssh/Ssh'))],
  ['totp', lazy(() => import('../totp/Totp'))],
  ['transit', lazy(() => import('../transit/Transit'))],
])

/** An engine other than KV: its own pages, or a form for each of its requests. */
export function OtherEngine({ mount }: { mount: string }) {
  const { data } = useQuery(mounts)
  const found = data?.secret[mount]
  if (!found)
    return (
      <Empty icon="lock" title="There is no such engine">
        <p>Nothing is mounted at {mount}, or your policies give no access to it.</p>
      </Empty>
    )
  const Page = pages.get(found.type)
  if (Page)
    return (
      <Suspense fallback={<Loading />}>
        <Page key={mount} mount={mount} />
      </Suspense>
    )
  return (
    <div>
      <PageHead above={<Crumbs mount={mount} path="" />} title={mount} about={found.description} />
      <div className="stack">
        <div className="card pad">
          <dl className="facts">
            <dt>Type</dt>
            <dd>{found.type}</dd>
            <dt>Accessor</dt>
            <dd>
              <code>{found.accessor}</code>
            </dd>
            {Object.entries(found.options ?? {}).map(([k, v]) => (
              <div key={k} className="contents">
                <dt>{k}</dt>
                <dd>{v}</dd>
              </div>
            ))}
          </dl>
        </div>
        <Requests key={mount} mount={mount} type={found.type} />
      </div>
    </div>
  )
}
