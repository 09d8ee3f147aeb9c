import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { isForbidden } from '../../api/errors'
import { mounts } from '../../api/queries'
import { type Column, Empty, Icon, Loading, Name, Problem } from '../../kit'
import { Card } from '../../kit/parts'
import { FilteredTable } from '../lists/FilteredTable'
import { summaryColumns } from '../lists/summaryColumns'
import { Unlisted } from '../usable/Unlisted'
import { useMayCreate, useUsable } from '../usable/usable'
import { type Collection, engineKey, linksOf, recordNames } from './records'

interface Props<Row> {
  mount: string
  of: Collection
  /** Hides the list if the token has no rule for its records. */
  optional?: boolean
  /** Columns after the name and the summary. */
  columns?: Column<Row>[]
}
interface Named {
  name: string
}

const toRows = (names: string[]) => names.map((name) => ({ name }))

/** The records of a collection whose list has only names. */
export function RecordList(props: Props<Named>) {
  const rows = useQuery({ ...recordNames(props.mount, props.of.id), select: toRows })
  return <RecordTable {...props} rows={rows} />
}

/** The records that the query `rows` returns, with a link that creates one. */
export function RecordTable<Row extends Named>({
  mount,
  of,
  optional,
  columns = [],
  rows: { data, error, refetch },
}: Props<Row> & { rows: { data: Row[] | undefined; error: unknown; refetch: () => unknown } }) {
  const mayCreate = useMayCreate(mount, of.id, of.createNeeds)
  const usable = useUsable(mount, of.id)
  const type = useQuery(mounts).data?.secret[mount]?.type
  const summary = summaryColumns(`${type}/${of.id}`, mount + of.id, engineKey(mount))
  if (optional && isForbidden(error) && !mayCreate && !usable?.length) return null
  const { page } = linksOf(mount, of)
  const create = (
    <Link className="button small" {...page('')}>
      <Icon name="plus" />
      Create {of.one}
    </Link>
  )
  const link = ({ name }: Row) => (
    <Link className="break" {...page(name)}>
      <Name>{name}</Name>
    </Link>
  )
  const empty = (
    <Empty icon="server" title={`No ${of.many.toLowerCase()} yet`}>
      <p>{of.about}</p>
    </Empty>
  )
  return (
    <Card title={of.many} flush actions={mayCreate && create}>
      {error ? (
        <div className="card-body">
          {isForbidden(error) ? <Unlisted mount={mount} collection={of.id} one={of.one} /> : <Problem error={error} retry={() => void refetch()} />}
        </div>
      ) : data ? (
        <FilteredTable
          one={of.one}
          label={of.many}
          rows={data}
          id={(row) => row.name}
          empty={empty}
          columns={[{ head: 'Name', cell: link }, ...summary, ...columns]}
        />
      ) : (
        <Loading />
      )}
    </Card>
  )
}
