import { now } from '../../api/clock'
import { Badge, type Column, Table } from '../../kit'
import { ending, When } from '../../kit/When'
import type { Expiring } from './expiry'
import { PageLink } from './parts'

const name: Column<Expiring> = {
  head: 'Name',
  cell: (row) => (
    <span className="row">
      <PageLink mount={row.mount} at={row.page}>
        {row.name}
      </PageLink>
      {row.kind === 'issuer' && <Badge kind="warn">issuer</Badge>}
    </span>
  ),
}
const expiry: Column<Expiring>[] = [
  { head: 'Valid', cell: (row) => ending(0, Date.parse(row.expires), now()).text },
  { head: 'Until', cell: (row) => <When at={row.expires} /> },
]

export function ExpiringTable({ rows }: { rows: Expiring[] }) {
  return <Table label="Expires soon" rows={rows} id={(row) => row.mount + row.page} columns={[name, ...expiry]} />
}
