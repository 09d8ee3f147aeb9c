import { useQuery } from '@tanstack/react-query'
import { Link, useParams } from '@tanstack/react-router'
import { isForbidden } from '../../api/errors'
import { useMay, useNamespace } from '../../api/queries'
import { Badge, capital, counted, Empty, Icon, Loading, Name, Note, PageHead, Problem } from '../../kit'
import { Card, Facts, Tabs, Trail } from '../../kit/parts'
import { FilteredTable } from '../lists/FilteredTable'
import { summaryColumns } from '../lists/summaryColumns'
import { Unlisted } from '../usable/Unlisted'
import { useMayCreate } from '../usable/usable'
import { Config } from './Config'
import { LoginTest } from './LoginTest'
import { type Items, itemNames, kinds, useMethod } from './methods'

/** One auth method: its roles, how it is configured, and whether that works. */
export default function Method() {
  const { mount: at = '' } = useParams({ strict: false })
  return <Shown key={at} at={at} />
}

function Shown({ at }: { at: string }) {
  const { mount, kind, loading, error } = useMethod(at)
  const namespace = useNamespace()
  const mayConfig = useMay(kind?.config ? `auth/${at}/config` : '', 'read')
  if (loading) return error ? <Problem error={error} /> : <Loading />
  if (!mount || !kind)
    return (
      <Empty icon="user" title="There is no such auth method">
        <p>Nothing is enabled at {at}/, or your policies give no access to it.</p>
      </Empty>
    )
  return (
    <div>
      <PageHead
        above={<Trail steps={[{ label: 'Auth methods', link: { to: '/auth' } }]} />}
        title={`${at}/`}
        about={
          <>
            <Badge>{mount.type}</Badge> {mount.description || kind.about}
          </>
        }
      />
      <Tabs
        label="About this method"
        tabs={[
          ...(kind.items ?? []).map((items) => ({
            id: items.path,
            label: capital(items.many),
            show: () => <List key={items.path} at={at} type={mount.type} items={items} />,
          })),
          mayConfig && { id: 'config', label: 'Configuration', show: () => <Config at={at} type={mount.type} /> },
          kind.login && { id: 'test', label: 'Test a sign-in', show: () => <LoginTest at={at} type={mount.type} /> },
          {
            id: 'about',
            label: 'About',
            show: () => (
              <div className="stack">
                {!kinds[mount.type] && (
                  <Note>
                    The UI has no forms for this auth method. Manage it with the CLI. <code>vault path-help auth/{at}</code> lists its paths.
                  </Note>
                )}
                <Card title="About this method">
                  <Facts
                    of={[
                      ['Type', mount.type],
                      ['Accessor', <code>{mount.accessor}</code>],
                      ['API', <code className="break">{`/v1/${namespace && `${namespace}/`}auth/${at}/`}</code>],
                    ]}
                  />
                </Card>
              </div>
            ),
          },
        ]}
      />
    </div>
  )
}

function List({ at, type, items }: { at: string; type: string; items: Items }) {
  const path = `auth/${at}/${items.path}`
  const { data, error, refetch } = useQuery(itemNames(path))
  const mayCreate = useMayCreate(`auth/${at}/`, items.path, items.createNeeds)
  const create = mayCreate && (
    <Link className="button primary small" to="/auth/$mount/$of/create" params={{ mount: at, of: items.path }} data-create>
      <Icon name="plus" />
      Create {items.one}
    </Link>
  )
  if (isForbidden(error))
    return (
      <div className="card pad stack">
        <Unlisted mount={`auth/${at}/`} collection={items.path} one={items.one} />
        {create && <div>{create}</div>}
      </div>
    )
  if (error) return <Problem error={error} retry={() => void refetch()} />
  if (!data) return <Loading />
  const link = ({ name }: { name: string }) => (
    <Link className="break" to="/auth/$mount/$of/edit/$name" params={{ mount: at, of: items.path, name }}>
      <Name>{name}</Name>
    </Link>
  )
  return (
    <Card title={counted(data.length, items.one, items.many)} flush actions={create}>
      <FilteredTable
        label={items.many}
        one={items.one}
        rows={data.map((name) => ({ name }))}
        id={(row) => row.name}
        empty={<Empty icon="user" title={`No ${items.many} yet`} />}
        columns={[{ head: 'Name', cell: link }, ...summaryColumns(`auth/${type}/${items.path}`, path, ['auth'])]}
      />
    </Card>
  )
}
