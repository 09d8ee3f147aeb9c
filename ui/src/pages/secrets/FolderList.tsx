import { type KeyboardEvent, useDeferredValue, useMemo, useRef, useState } from 'react'
import { foldForSearch } from '../../api/names'
import { useMay } from '../../api/queries'
import { counted, Empty, SearchField, Segments } from '../../kit'
import { Below } from './Below'
import { BulkActions } from './BulkActions'
import { KeyList } from './KeyList'
import { at, holds, type Kv } from './kv'
import { useSelection } from './selection'

const scopes: { value: 'here' | 'below'; label: string }[] = [
  { value: 'here', label: 'This folder' },
  { value: 'below', label: 'All folders below' },
]

/** The names in a folder, with their filter and the actions for the selected ones. */
export function FolderList({ kv, folder, names }: { kv: Kv; folder: string; names: string[] }) {
  const [filter, setFilter] = useState('')
  const wanted = useDeferredValue(foldForSearch(filter.trim()))
  const [scope, setScope] = useState<'here' | 'below'>('here')
  const [count, setCount] = useState('')
  const selection = useSelection()
  const searchable = useMay(at.metadata(kv, folder) || kv.mount, 'scan')
  const hasFolders = useMemo(() => names.some((n) => n.endsWith('/')), [names])
  const shown = useMemo(() => names.filter((n) => holds(n, wanted)), [names, wanted])
  // Without a match in this folder, the filter searches below it.
  const below = searchable && wanted !== '' && (scope === 'below' || (shown.length === 0 && hasFolders))
  const box = useRef<HTMLDivElement>(null)
  const find = (selector: string) => box.current?.querySelector<HTMLElement>(selector)
  const focusFilter = () => find('[data-search]')?.focus()
  const onKeyDown = (e: KeyboardEvent) => {
    if (e.key === 'ArrowDown') {
      e.preventDefault()
      find('.keys [data-index] a')?.focus()
    }
    if (e.key === 'Enter') find('.keys [data-index] a')?.click()
    if (e.key === 'Escape') setFilter('')
  }
  return (
    <div className="card browse" ref={box}>
      <div className="browse-head">
        <SearchField label={`Filter ${counted(names.length, 'name')}`} value={filter} onChange={setFilter} onKeyDown={onKeyDown} />
        {searchable && hasFolders && <Segments label="Search in" value={scope} onChange={setScope} options={scopes} />}
        <span className="small muted nowrap" role="status">
          {below ? count : `${wanted && `${shown.length.toLocaleString('en')} of `}${names.length.toLocaleString('en')}`}
        </span>
      </div>
      {below ? (
        <Below kv={kv} folder={folder} wanted={wanted} onLeave={focusFilter} onCount={setCount} selection={selection} />
      ) : shown.length === 0 ? (
        <Empty icon="search" title="No matches">
          <p>No name in this folder contains “{filter}”.</p>
        </Empty>
      ) : (
        <KeyList key={wanted} mount={kv.mount} folder={folder} names={shown} onLeave={focusFilter} live={{ kv, selection }} />
      )}
      <BulkActions kv={kv} folder={folder} selection={selection} />
    </div>
  )
}
