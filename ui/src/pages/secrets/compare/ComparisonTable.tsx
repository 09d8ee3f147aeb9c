import { useEffect, useMemo, useRef, useState } from 'react'
import { foldForSearch } from '../../../api/names'
import { Button, Check, type Column, counted, Empty, Name, SearchField, Table } from '../../../kit'
import { visible } from '../../../kit/visible'
import { holds } from '../kv'
import { ComparisonCell } from './ComparisonCell'
import { CopyDialog, type CopyOffer } from './CopyDialog'
import type { Comparison, Scope } from './read'
import { isSame, type Row, rowsOf } from './rows'

const pageSize = 100

interface Props {
  scope: Scope
  comparison: Comparison
  busy: boolean
  refresh: (secret: string) => Promise<void>
}

export function ComparisonTable({ scope, comparison, busy, refresh }: Props) {
  const [filter, setFilter] = useState('')
  const [hideSame, setHideSame] = useState(false)
  const [limit, setLimit] = useState(pageSize)
  const [offer, setOffer] = useState<CopyOffer>()

  // A copy can remove the button that opened its dialog, and even the row.
  const card = useRef<HTMLDivElement>(null)
  const opener = useRef<HTMLElement>(null)
  useEffect(() => {
    if (offer || !opener.current) return
    const target = opener.current.isConnected ? opener.current : card.current
    target?.focus({ preventScroll: true })
  }, [offer])

  function openDialog(next: CopyOffer, button: Element) {
    opener.current = button.parentElement
    setOffer(next)
  }

  // A slow copy can finish after the user has opened the next dialog.
  const closeDialog = () => setOffer((current) => (current === offer ? undefined : current))

  const rows = useMemo(() => comparison.secrets.flatMap(rowsOf), [comparison.secrets])
  const matches = rows.filter((row) => holds(`${row.secret} ${row.key ?? ''}`, foldForSearch(filter.trim())))
  const shown = hideSame ? matches.filter((row) => !isSame(row)) : matches

  const columns: Column<Row>[] = scope.columns.map((head, index) => ({
    head: visible(head),
    cell: (row) => {
      const cell = row.cells[index]
      return cell && <ComparisonCell kv={scope.kv} row={row} cell={cell} busy={busy} onCopy={openDialog} />
    },
  }))

  return (
    <div className="card compare-table" ref={card} tabIndex={-1}>
      <div className="card-head">
        <SearchField label="Filter keys" value={filter} onChange={setFilter} />
        <Check checked={hideSame} onChange={setHideSame}>
          Only gaps and differences
        </Check>
        <span className="small muted" role="status">
          {summarize(rows)}
        </span>
      </div>
      <Table
        label="Comparison"
        rows={shown.slice(0, limit)}
        id={(row) => row.id}
        columns={[{ head: 'Key', cell: (row) => <RowName row={row} /> }, ...columns]}
        empty={<Empty icon="search" title={matches.length === 0 ? 'No keys to show' : 'No differences in the compared keys'} />}
      />
      {shown.length > limit && (
        <div className="browse-more">
          <Button small onPress={() => setLimit(limit + pageSize)}>
            Show more ({counted(shown.length - limit, 'row')} left)
          </Button>
        </div>
      )}
      {offer && <CopyDialog kv={scope.kv} offer={offer} refresh={refresh} onClose={closeDialog} />}
    </div>
  )
}

function RowName({ row }: { row: Row }) {
  return (
    <span className="break">
      {row.secret && (
        <span className="muted">
          <Name>{row.secret}</Name>{' '}
        </span>
      )}
      {row.key !== undefined && (
        <code>
          <Name>{row.key}</Name>
        </code>
      )}
    </span>
  )
}

function summarize(rows: Row[]) {
  const counts = {
    'with gaps': rows.filter((row) => row.hasGap).length,
    different: rows.filter((row) => row.differs).length,
    'not fully compared': rows.filter((row) => row.hasUnknown).length,
    same: rows.filter(isSame).length,
  }
  return Object.entries(counts)
    .filter(([, count]) => count > 0)
    .map(([label, count]) => `${count.toLocaleString('en')} ${label}`)
    .join(' · ')
}
