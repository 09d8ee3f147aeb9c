import { Link, useParams } from '@tanstack/react-router'
import type { ReactNode } from 'react'
import { useMay } from '../../api/queries'
import { PageHead } from '../../kit'
import { Trail } from '../../kit/parts'
import { RecordList } from './RecordList'
import { type Collection, pageLink } from './records'

/** The page's address below the mount: "roles/reader" has the ID "roles" and the name "reader". */
export function useRecordAddress() {
  const { _splat: path = '' } = useParams({ strict: false }) as { _splat?: string }
  const [id = '', ...rest] = path.split('/')
  return { path, id, name: rest.join('/') }
}

/** The first page of an engine: `children`, then a list for each collection. */
export function Overview({ mount, about, collections, children }: { mount: string; about: string; collections: Collection[]; children?: ReactNode }) {
  return (
    <div>
      <EngineHead mount={mount} about={about} />
      <div className="stack">
        {children}
        {collections.map((c) => (
          <RecordList key={c.id} mount={mount} of={c} optional={c.id !== 'roles' && collections.length > 1} />
        ))}
      </div>
    </div>
  )
}

/** The heading of an engine's first page. With `requests`, it links to the generated forms, for tokens that may list that collection. */
export function EngineHead({ mount, about, requests }: { mount: string; about: string; requests?: Collection }) {
  const manages = useMay(requests ? mount + requests.id : '', 'list')
  return (
    <PageHead above={<Trail steps={[{ label: 'Secrets', link: { to: '/secrets' } }]} />} title={mount} about={about}>
      {manages && (
        <Link className="button quiet" {...pageLink(mount, 'requests')}>
          All requests
        </Link>
      )}
    </PageHead>
  )
}
