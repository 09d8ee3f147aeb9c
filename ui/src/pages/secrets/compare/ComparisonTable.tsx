import { useEffect, useMemo, useRef, useState } from 'react'
import { foldForSearch } from '../../../api/names'
import { Button, type Column, counted, Empty, Name, SearchField, Segments, Table } from '../../../kit'
import { visible } from '../../../kit/visible'
import { holds } from '../kv'
import { ComparisonCell } from './ComparisonCell'
import { separatesProduction } from './columns'
import type { Comparison, Scope, SecretSet } from './read'
import { type Row, rowsOf } from './rows'
import { type Offer, ValueDialog } from './ValueDialog'

const pageSize = 100

const views = {
  all: { label: 'All', includes: () => true, empty: 'No keys to show' },
  gaps: { label: 'Gaps', includes: (row: Row) => row.hasGap, empty: 'No gaps in the compared keys' },
  shared: { label: 'Shared passwords', includes: (row: Row) => row.sharesPassword, empty: 'No shared passwords found in the compared keys' },
  unknown: { label: 'Not compared', includes: (row: Row) => row.hasUnknown, empty: 'No keys to show' },
}
type View = keyof typeof views

interface Props {
  scope: Scope
  comparison: Comparison
  busy: boolean
  refresh: (secret: string) => Promise<SecretSet>
}

export function ComparisonTable({ scope, comparison, busy, refresh }: Props) {
  const [filter, setFilter] = useState('')
  const [view, setView] = useState<View>('all')
  const [limit, setLimit] = useState(pageSize)
  const [offer, setOffer] = useState<Offer>()

  // Saving can remove the button that opened its dialog, and even the row.
  const card = useRef<HTMLDivElement>(null)
  const opener = useRef<HTMLElement>(null)
  useEffect(() => {
    if (offer || !opener.current) return
    const target = opener.current.isConnected ? opener.current : card.current
    target?.focus({ preventScroll: true })
  }, [offer])

  function openDialog(next: Offer, button: Element) {
    opener.current = button.parentElement
    setOffer(next)
  }

  // A slow write can finish after the user has opened the next dialog.
  const closeDialog = () => setOffer((current) => (current === offer ? undefined : current))

  const rows = useMemo(() => comparison.secrets.flatMap((secret) => rowsOf(secret, scope.columns)), [comparison.secrets, scope.columns])
  const matches = rows.filter((row) => holds(`${row.secret} ${row.key ?? ''}`, foldForSearch(filter.trim())))
  const shown = matches.filter(views[view].includes)

  // A secret that could not be read can hide a gap or a shared password.
  const hasUnread = matches.some((row) => row.cells.some((cell) => cell.state === 'denied' || cell.state === 'failed'))
  const isIncomplete = (name: View) => hasUnread && ['gaps', 'shared'].includes(name)
  const empty = isIncomplete(view) ? 'Unknown, because some secrets could not be read' : views[matches.length === 0 ? 'all' : view].empty

  const offered: View[] = ['all', 'gaps']
  if (separatesProduction(scope.columns)) offered.push('shared')
  if (view === 'unknown' || rows.some(views.unknown.includes)) offered.push('unknown')
  const options = offered.map((value) => {
    const { label, includes } = views[value]
    return { value, label: `${label} (${formatCount(matches.filter(includes).length, isIncomplete(value))})` }
  })

  const columns: Column<Row>[] = scope.columns.map((head, index) => ({
    head: visible(head),
    cell: (row) => {
      const cell = row.cells[index]
      return cell && <ComparisonCell kv={scope.kv} row={row} cell={cell} busy={busy} onOffer={openDialog} />
    },
  }))

  return (
    <div className="card compare-table" ref={card} tabIndex={-1}>
      <div className="card-head">
        <SearchField label="Filter keys" value={filter} onChange={setFilter} />
        <Segments label="Show" value={view} options={options} onChange={setView} />
      </div>
      <Table
        label="Comparison"
        rows={shown.slice(0, limit)}
        id={(row) => row.id}
        columns={[{ head: 'Key', cell: (row) => <RowName row={row} /> }, ...columns]}
        empty={<Empty icon="search" title={empty} />}
      />
      {shown.length > limit && (
        <div className="browse-more">
          <Button small onPress={() => setLimit(limit + pageSize)}>
            Show more ({counted(shown.length - limit, 'row')} left)
          </Button>
        </div>
      )}
      {offer && <ValueDialog offer={offer} refresh={refresh} onClose={closeDialog} />}
    </div>
  )
}

function formatCount(count: number, isIncomplete: boolean) {
  const text = count.toLocaleString('en')
  if (!isIncomplete) return text
  return count === 0 ? '?' : `${text}+`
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
