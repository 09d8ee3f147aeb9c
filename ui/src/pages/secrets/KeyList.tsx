import { Link } from '@tanstack/react-router'
import { useVirtualizer } from '@tanstack/react-virtual'
import { type KeyboardEvent, useRef } from 'react'
import { Icon } from '../../kit'

const rowHeight = 38

/** Names as links, of which only those in sight exist: tens of thousands scroll as ten do. The arrow keys go from one to the next. */
export function KeyList({
  under = '/secrets',
  mount,
  folder,
  names,
  onLeave,
}: {
  under?: '/secrets' | '/recover'
  mount: string
  folder: string
  names: string[]
  onLeave: () => void
}) {
  const box = useRef<HTMLDivElement>(null)
  const rows = useVirtualizer({ count: names.length, getScrollElement: () => box.current, estimateSize: () => rowHeight, overscan: 12 })
  const focus = (index: number) => {
    if (index < 0) return onLeave()
    const to = Math.min(index, names.length - 1)
    rows.scrollToIndex(to)
    requestAnimationFrame(() => requestAnimationFrame(() => box.current?.querySelector<HTMLElement>(`[data-index="${to}"] a`)?.focus()))
  }
  const move = (e: KeyboardEvent) => {
    const now = Number((e.target as HTMLElement).closest('[data-index]')?.getAttribute('data-index') ?? -1)
    const to = { ArrowDown: now + 1, ArrowUp: now - 1, Home: 0, End: names.length - 1, PageDown: now + 12, PageUp: Math.max(0, now - 12) }[e.key]
    if (to === undefined) return
    e.preventDefault()
    focus(to)
  }
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: its links have the focus; keys reach it from them
    <div ref={box} className="keys" onKeyDown={move} style={{ maxHeight: rows.getTotalSize() }}>
      <ul style={{ height: rows.getTotalSize() }} aria-label={`${names.length} ${names.length === 1 ? 'name' : 'names'}`}>
        {rows.getVirtualItems().map((row) => {
          const name = names[row.index] ?? ''
          const isFolder = name.endsWith('/')
          return (
            <li
              key={row.key}
              data-index={row.index}
              aria-setsize={names.length}
              aria-posinset={row.index + 1}
              style={{ transform: `translateY(${row.start}px)`, height: rowHeight }}
            >
              <Link to={`${under}/$mount/${isFolder ? 'list' : 'show'}/$`} params={{ mount, _splat: folder + name }} preload={false}>
                <Icon name={isFolder ? 'folder' : 'key'} />
                <span>{name}</span>
              </Link>
              {under === '/secrets' && !isFolder && mount !== 'cubbyhole/' && <AccessLink mount={mount} path={folder + name} />}
            </li>
          )
        })}
      </ul>
    </div>
  )
}

/** Opens a secret without reading it, which would count as a use. */
function AccessLink({ mount, path }: { mount: string; path: string }) {
  return (
    <Link
      className="access-link"
      to="/secrets/$mount/show/$"
      params={{ mount, _splat: path }}
      search={{ tab: 'access' }}
      preload={false}
      aria-label="Access"
      title={`See who has access to ${path}, without reading it`}
    >
      <Icon name="people" />
    </Link>
  )
}
