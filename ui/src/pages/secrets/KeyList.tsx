import { Link } from '@tanstack/react-router'
import { useVirtualizer } from '@tanstack/react-virtual'
import { type KeyboardEvent, useEffect, useMemo, useRef, useSyncExternalStore } from 'react'
import { counted, Icon, Name } from '../../kit'
import { visible } from '../../kit/visible'
import { KeyDetails } from './KeyDetails'
import type { Kv } from './kv'
import type { Selection } from './selection'

/** Only a list of live secrets has these; a snapshot's list does not. */
interface Live {
  kv: Kv
  selection: Selection
}

/** At this width, secrets.css puts the details below the name. */
const narrow = matchMedia('(max-width: 700px)')
function onResize(notify: () => void) {
  narrow.addEventListener('change', notify)
  return () => narrow.removeEventListener('change', notify)
}

/** Names as links, with arrow keys between them. Only the visible rows are rendered, so a folder may have tens of thousands. */
export function KeyList({ mount, folder, names, onLeave, live }: { mount: string; folder: string; names: string[]; onLeave: () => void; live?: Live }) {
  const box = useRef<HTMLDivElement>(null)
  const rowHeight = useSyncExternalStore(onResize, () => narrow.matches) && live?.kv.v2 ? 56 : 38
  const rows = useVirtualizer({ count: names.length, getScrollElement: () => box.current, estimateSize: () => rowHeight, overscan: 6 })
  // biome-ignore lint/correctness/useExhaustiveDependencies: the virtualizer caches the height
  useEffect(() => rows.measure(), [rowHeight])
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
    <>
      {live && <Heading names={names} {...live} />}
      {/* biome-ignore lint/a11y/noStaticElementInteractions: it handles the keys of its links */}
      <div ref={box} className="keys" onKeyDown={move} style={{ maxHeight: rows.getTotalSize() }}>
        <ul style={{ height: rows.getTotalSize() }} aria-label={counted(names.length, 'name')}>
          {rows.getVirtualItems().map(({ index, start }) => (
            <li
              key={names[index]}
              data-index={index}
              aria-setsize={names.length}
              aria-posinset={index + 1}
              style={{ transform: `translateY(${start}px)`, height: rowHeight }}
            >
              <Row mount={mount} folder={folder} name={names[index] ?? ''} live={live} scrolling={rows.isScrolling} />
            </li>
          ))}
        </ul>
      </div>
    </>
  )
}

function Heading({ names, kv, selection }: Live & { names: string[] }) {
  const secrets = useMemo(() => names.filter((name) => !name.endsWith('/')), [names])
  if (secrets.length === 0) return null
  return (
    <div className="keys-head">
      <label className="key-check">
        <input
          type="checkbox"
          aria-label={`Select all ${counted(secrets.length, 'secret')}`}
          checked={secrets.every((name) => selection.names.has(name))}
          onChange={(e) => selection.set(secrets, e.target.checked)}
        />
      </label>
      <span className="grow">Name</span>
      {kv.v2 && (
        <div className="key-details" aria-hidden>
          <span>Version</span>
          <span>Written</span>
          <span>Author</span>
        </div>
      )}
      <span className="access-link" />
    </div>
  )
}

function Row({ mount, folder, name, live, scrolling }: { mount: string; folder: string; name: string; live?: Live; scrolling: boolean }) {
  const isFolder = name.endsWith('/')
  const link = (
    <Link to={`${live ? '/secrets' : '/recover'}/$mount/${isFolder ? 'list' : 'show'}/$`} params={{ mount, _splat: folder + name }} preload={false}>
      <Icon name={isFolder ? 'folder' : 'key'} />
      <span>
        <Name>{name}</Name>
      </span>
    </Link>
  )
  if (!live) return link
  if (isFolder)
    return (
      <>
        <span className="key-check" />
        {link}
      </>
    )
  const { kv, selection } = live
  return (
    <>
      <label className="key-check">
        <input
          type="checkbox"
          aria-label={`Select ${visible(name)}`}
          checked={selection.names.has(name)}
          onChange={(e) => selection.set([name], e.target.checked)}
        />
      </label>
      {link}
      {kv.v2 && <KeyDetails kv={kv} path={folder + name} paused={scrolling} />}
      {!kv.own && <AccessLink mount={mount} path={folder + name} />}
    </>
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
      title={`See who has access to ${path}. This does not read the secret.`}
    >
      <Icon name="people" />
    </Link>
  )
}
