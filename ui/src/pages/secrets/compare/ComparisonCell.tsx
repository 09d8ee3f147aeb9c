import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { capabilities } from '../../../api/queries'
import { Badge, Button, Icon } from '../../../kit'
import { visible } from '../../../kit/visible'
import { at, type Kv } from '../kv'
import type { CopyOffer } from './CopyDialog'
import { planCopy } from './copy'
import { type Cell, isSame, type Row, sourcesFor } from './rows'

interface Props {
  kv: Kv
  row: Row
  cell: Cell
  busy: boolean
  onCopy: (offer: CopyOffer, button: Element) => void
}

export function ComparisonCell({ kv, row, cell, busy, onCopy }: Props) {
  const { key = '' } = row
  const { path } = cell.reading
  const sources = sourcesFor(row, cell)

  const apiPath = at.data(kv, path)
  const { data: granted } = useQuery({ ...capabilities([apiPath]), enabled: sources.length > 0 })
  const copies = sources.flatMap((source) => planCopy(kv, key, source.reading, cell.reading, granted?.[apiPath]) ?? [])

  const isGap = cell.state === 'missing'
  const action = isGap ? 'Add' : 'Replace'
  const canOpen = ['found', 'deleted', 'destroyed'].includes(cell.state)
  const status = <Status row={row} cell={cell} />

  return (
    <div className="compare-cell" tabIndex={-1}>
      {canOpen ? (
        <Link to="/secrets/$mount/show/$" params={{ mount: kv.mount, _splat: path }} title={`Open ${visible(path)}`}>
          {status}
        </Link>
      ) : (
        status
      )}
      {copies.length > 0 && (
        <Button
          small
          look={isGap ? undefined : 'quiet'}
          aria-label={`${action} ${visible(key)} in ${visible(path)}`}
          isDisabled={busy}
          onPress={(event) => onCopy({ row, copies }, event.target)}
        >
          {action}…
        </Button>
      )}
    </div>
  )
}

const unknownLabels = { deleted: 'Deleted', destroyed: 'Destroyed', denied: 'No access', failed: 'Read failed' }

function Status({ row, cell }: { row: Row; cell: Cell }) {
  if (cell.state === 'missing') return <Badge kind="bad">Missing</Badge>
  if (cell.state !== 'found') return <Badge>{unknownLabels[cell.state]}</Badge>
  if (row.key === undefined) return 'No keys'
  if (row.differs) return <Badge kind="warn">Value {cell.letter}</Badge>
  if (!isSame(row)) return 'Present'
  return (
    <>
      <Icon name="check" size={14} />
      Same
    </>
  )
}
