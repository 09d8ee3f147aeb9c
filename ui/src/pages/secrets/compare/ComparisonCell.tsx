import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { capabilities } from '../../../api/queries'
import { Badge, Button, Name } from '../../../kit'
import { visible } from '../../../kit/visible'
import { at, type Kv } from '../kv'
import { type Cell, isFillable, type Row, sourcesFor } from './rows'
import type { Offer } from './ValueDialog'
import { mayWrite } from './write'

interface Props {
  kv: Kv
  row: Row
  cell: Cell
  busy: boolean
  onOffer: (offer: Offer, button: Element) => void
}

export function ComparisonCell({ kv, row, cell, busy, onOffer }: Props) {
  const { key = '' } = row
  const { reading } = cell
  const isGap = isFillable(cell)
  const needsValue = row.key !== undefined && (isGap || cell.sharedWith.length > 0)

  const apiPath = at.data(kv, reading.path)
  const { data: granted } = useQuery({ ...capabilities([apiPath]), enabled: needsValue })
  const target = { kv, key, reading, granted: granted?.[apiPath] }

  function offer(button: Element) {
    const sources = sourcesFor(row, cell).filter((source) => mayWrite(target, source.reading.data[key]))
    onOffer({ row, cell, target, sources }, button)
  }

  const action = isGap ? 'Add' : 'Replace'
  const canOpen = ['found', 'empty', 'deleted', 'destroyed'].includes(cell.state)
  const status = <Status row={row} cell={cell} />

  return (
    <div className="compare-cell" tabIndex={-1}>
      {canOpen ? (
        <Link to="/secrets/$mount/show/$" params={{ mount: kv.mount, _splat: reading.path }} title={`Open ${visible(reading.path)}`}>
          {status}
        </Link>
      ) : (
        status
      )}
      {needsValue && mayWrite(target, '') && (
        <Button small aria-label={`${action} ${visible(key)} in ${visible(reading.path)}`} isDisabled={busy} onPress={(event) => offer(event.target)}>
          {action}…
        </Button>
      )}
    </div>
  )
}

const labels = { missing: 'Missing', empty: 'Empty', deleted: 'Deleted', destroyed: 'Destroyed', denied: 'No access', failed: 'Read failed' }

const names = (columns: string[]) => columns.map((column) => visible(column.replace(/\/$/, ''))).join(', ')

function Status({ row, cell }: { row: Row; cell: Cell }) {
  if (cell.state === 'denied' || cell.state === 'failed') return <Badge>{labels[cell.state]}</Badge>
  if (cell.state !== 'found') return <Badge kind={row.hasGap ? 'bad' : undefined}>{labels[cell.state]}</Badge>
  if (row.key === undefined) return 'No keys'
  if (cell.sharedWith.length > 0) return <Badge kind="warn">{`Shared with ${names(cell.sharedWith)}`}</Badge>

  if (cell.equalTo.length === row.cells.length - 1) return 'Same'
  if (cell.equalTo.length > 0) return <Name kind="sentence">{`Same as ${names(cell.equalTo)}`}</Name>

  const hasOtherValue = row.cells.some((other) => other !== cell && other.state === 'found')
  return hasOtherValue && !row.hasUnknown ? 'Own value' : 'Present'
}
