import { useQuery } from '@tanstack/react-query'
import { Link, useParams } from '@tanstack/react-router'
import type { ReactNode } from 'react'
import { isForbidden } from '../../api/errors'
import { useMay } from '../../api/queries'
import { Empty, Icon, Loading, PageHead, Problem, Table } from '../../kit'
import { Card, Trail } from '../../kit/parts'
import { Unlisted } from '../usable/Unlisted'
import { useUsable } from '../usable/usable'
import { type Collection, pageLink, recordNames } from './records'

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
      <PageHead above={<Trail steps={[{ label: 'Secrets', link: { to: '/secrets' } }]} />} title={mount} about={about} />
      <div className="stack">
        {children}
        {collections.map((c) => (
          <RecordList key={c.id} mount={mount} of={c} optional={c.id !== 'roles' && collections.length > 1} />
        ))}
      </div>
    </div>
  )
}

/** An `optional` list is hidden if the token has no rule for its records. */
export function RecordList({ mount, of, optional }: { mount: string; of: Collection; optional: boolean }) {
  const { data, error, refetch } = useQuery(recordNames(mount, of.id))
  const mayCreate = useMay(`${mount}${of.id}/new`, 'create')
  const usable = useUsable(mount, of.id)
  if (optional && isForbidden(error) && !mayCreate && !usable?.length) return null
  return (
    <Card
      title={of.many}
      flush
      actions={
        mayCreate && (
          <Link className="button small" {...pageLink(mount, of.id)}>
            <Icon name="plus" />
            Create {of.one}
          </Link>
        )
      }
    >
      {isForbidden(error) ? (
        <div className="card-body">
          <Unlisted mount={mount} collection={of.id} one={of.one} />
        </div>
      ) : error ? (
        <div className="card-body">
          <Problem error={error} retry={() => void refetch()} />
        </div>
      ) : !data ? (
        <Loading />
      ) : (
        <Table
          label={of.many}
          rows={data}
          id={(n) => n}
          empty={
            <Empty icon="server" title={`No ${of.many.toLowerCase()} yet`}>
              <p>{of.about}</p>
            </Empty>
          }
          columns={[
            {
              head: 'Name',
              cell: (n) => (
                <Link className="break" {...pageLink(mount, `${of.id}/${n}`)}>
                  {n}
                </Link>
              ),
            },
          ]}
        />
      )}
    </Card>
  )
}
