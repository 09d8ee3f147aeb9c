import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { read } from '../../../api/client'
import { limited } from '../../../api/limit'
import { useMay } from '../../../api/queries'
import { Badge, counted, Empty, Name, Note } from '../../../kit'
import { Card, Loaded } from '../../../kit/parts'
import { FilteredTable } from '../../lists/FilteredTable'
import { Tags } from '../../lists/Tags'
import { type Named, named } from '../identity'
import { AddButton } from './AddButton'
import { isPerson, type Login, mountName, userPath, withoutAlias } from './person'
import { allUsers } from './users'

interface Row {
  id: string
  label: string
  logins: Login[]
  /** Only a user without an entity has this field. */
  user?: Login
}

function rowsOf(entities: (Named & { label: string })[], users: Login[]): Row[] {
  const people = entities.map(({ id, label, aliases = [] }) => ({ id, label, logins: aliases })).filter((row) => isPerson(row.logins))
  const aliases = people.flatMap((row) => row.logins)
  const newcomers = withoutAlias(users, aliases).map((user) => ({ id: userPath(user), label: `${user.name} (${mountName(user)})`, logins: [user], user }))
  return [...people, ...newcomers].sort((a, b) => a.label.localeCompare(b.label))
}

export function People() {
  const entities = useQuery(named('entity'))
  const { data, error, isPending } = useQuery(allUsers)
  const unlisted = error ? ['userpass'] : (data?.unlisted ?? [])
  const rows = entities.data && !isPending ? rowsOf(entities.data, data?.users ?? []) : undefined

  return (
    <div className="stack">
      {unlisted.length > 0 && <Note>The users of {unlisted.join(', ')} could not be listed, so people who never signed in may be missing.</Note>}
      <Loaded of={{ data: rows, error: entities.error, refetch: entities.refetch }}>
        {(all) => (
          <Card title={counted(all.length, 'person', 'people')} flush actions={<AddButton />}>
            <FilteredTable
              label="People"
              one="person"
              minRowsToFilter={1}
              rows={all}
              id={(row) => row.id}
              text={(row) => [row.label, ...row.logins.map((login) => login.name)].join(' ')}
              empty={
                <Empty icon="people" title="No people yet">
                  <p>Add a colleague. People who use LDAP or OIDC appear after their first sign-in.</p>
                </Empty>
              }
              columns={[
                { head: 'Name', cell: (row) => (row.user ? <UserName label={row.label} user={row.user} /> : <PersonName {...row} />) },
                { head: 'Signs in with', cell: (row) => row.logins.map(mountName).join(', ') || <span className="muted">no login</span> },
                { head: 'Groups', cell: (row) => !row.user && <GroupNames id={row.id} /> },
              ]}
            />
          </Card>
        )}
      </Loaded>
    </div>
  )
}

function useEntity(id: string) {
  const path = `identity/entity/id/${id}` as const
  return useQuery({
    queryKey: ['identity', 'row', id],
    queryFn: async ({ signal }) => (await limited(signal, () => read(path, { signal }))).data,
    enabled: useMay(path, 'read'),
    refetchOnWindowFocus: false,
  })
}

function UserName({ label, user }: { label: string; user: Login }) {
  return (
    <Link className="break" to="/identity/user/$mount/$name" params={{ mount: mountName(user), name: user.name }}>
      <Name>{label}</Name>
    </Link>
  )
}

function PersonName({ id, label }: Row) {
  const { data } = useEntity(id)
  return (
    <span className="row">
      <Link className="break" to="/identity/entity/$id" params={{ id }}>
        <Name>{label}</Name>
      </Link>
      {data?.disabled && <Badge kind="bad">blocked</Badge>}
    </span>
  )
}

function GroupNames({ id }: { id: string }) {
  const { data, isFetching } = useEntity(id)
  const { data: groups } = useQuery({ ...named('group'), enabled: useMay('identity/group/id', 'list') })

  if (!data) return <span className="muted">{isFetching ? '…' : 'unknown'}</span>
  if (!groups) return counted(data.group_ids.length, 'group')
  return <Tags values={data.group_ids.map((groupId) => groups.find((group) => group.id === groupId)?.name ?? groupId)} />
}
