import { type ComponentProps, useRef, useState } from 'react'
import { foldForSearch } from '../../api/names'
import { Button, counted, Empty, SearchField, Table } from '../../kit'
import './lists.css'

/** Each visible row may cost a request. */
const pageSize = 50

type Props<Row> = ComponentProps<typeof Table<Row>> & {
  /** The singular of `label`. */
  one: string
  /** Needed if `label` is not a noun. */
  filterLabel?: string
  /** The text to filter by. The default is the row's ID. */
  text?: (row: Row) => string
  minRowsToFilter?: number
}

/** A table inside a card. A long one has a filter, and shows its rows a page at a time. */
export function FilteredTable<Row>({ rows, one, filterLabel, text, empty, minRowsToFilter = 9, ...table }: Props<Row>) {
  const [filter, setFilter] = useState('')
  const [limit, setLimit] = useState(pageSize)
  const list = useRef<HTMLDivElement>(null)
  const matches = rows.filter((row) => foldForSearch((text ?? table.id)(row)).includes(foldForSearch(filter.trim())))
  return (
    <div ref={list}>
      {(rows.length >= minRowsToFilter || filter) && (
        <div className="list-bar">
          <SearchField
            label={filterLabel ?? `Filter ${counted(rows.length, one, table.label.toLowerCase())}`}
            value={filter}
            onChange={setFilter}
            onKeyDown={(e) => e.key === 'Enter' && list.current?.querySelector<HTMLElement>('tbody a')?.click()}
          />
        </div>
      )}
      <Table {...table} rows={matches.slice(0, limit)} empty={rows.length > 0 ? <Empty icon="search" title="No matching names" /> : empty} />
      {matches.length > limit && (
        <div className="list-bar">
          <span className="small muted">
            Showing {limit} of {matches.length.toLocaleString('en')}
          </span>
          <Button small onPress={() => setLimit(limit + pageSize)}>
            Show more
          </Button>
        </div>
      )}
    </div>
  )
}
