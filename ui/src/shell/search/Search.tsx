import { Link, useNavigate } from '@tanstack/react-router'
import { type KeyboardEvent, useEffect, useRef, useState } from 'react'
import { explain } from '../../api/errors'
import { Icon, Name } from '../../kit'
import { discreet } from '../../kit/inputs'
import { useResults } from './results'
import './search.css'

export const searchFieldId = 'search'
const listId = 'search-results'
const optionId = (index: number) => `search-result-${index}`

/** The search field of the header. The focus stays in the field, and the arrow keys move the selection. */
export function Search() {
  const [text, setText] = useState('')
  const [open, setOpen] = useState(false)
  const [selected, select] = useState(0)
  const [entered, setEntered] = useState(false) // Enter waits for the first result
  const found = useResults(open ? text.trim() : '', entered)
  const navigate = useNavigate()
  const count = found.results.length
  const change = (value: string) => {
    setText(value)
    select(0)
    setEntered(false)
  }
  const close = () => {
    change('')
    document.getElementById('main')?.focus({ preventScroll: true })
  }
  useEffect(() => {
    const result = found.results[Math.max(selected - 1, 0)]
    if (!entered || (open && !result && found.searching)) return
    setEntered(false)
    if (!open || !result) return
    if (found.guessed && selected === 0) return select(1) // db-eu2 must not silently open db-eu1
    close()
    void navigate(result.link)
  })
  const onKeyDown = (e: KeyboardEvent) => {
    if (e.nativeEvent.isComposing) return
    if (e.key === 'ArrowDown') select(selected >= count ? 1 : selected + 1)
    else if (e.key === 'ArrowUp') select(selected <= 1 ? count : selected - 1)
    else if (e.key === 'Enter') setEntered(true)
    else if (e.key === 'Escape') close()
    else return
    e.preventDefault()
  }
  return (
    <div className="search global-search" role="search">
      <Icon name="search" />
      <input
        {...discreet}
        id={searchFieldId}
        className="input"
        role="combobox"
        aria-label="Global search"
        aria-autocomplete="list"
        aria-expanded={open && count > 0}
        aria-controls={listId}
        aria-activedescendant={open && found.results[selected - 1] ? optionId(selected) : undefined}
        placeholder={open ? 'Secrets, keys, people, policies, roles and tasks' : 'Search'}
        value={text}
        onChange={(e) => change(e.target.value)}
        onFocus={() => setOpen(true)}
        onBlur={() => setOpen(false)}
        onKeyDown={onKeyDown}
      />
      {open ? <Results found={found} selected={selected} onOpen={close} /> : <kbd aria-hidden>Ctrl K</kbd>}
    </div>
  )
}

type Found = ReturnType<typeof useResults>

/** `selected` counts from 1. With 0, nothing is selected. */
function Results({ found, selected, onOpen }: { found: Found; selected: number; onOpen: () => void }) {
  const list = useRef<HTMLDivElement>(null)
  useEffect(() => void list.current?.children[selected - 1]?.scrollIntoView({ block: 'nearest' }), [selected])
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: it only keeps the focus in the field
    <div className="search-results" onMouseDown={(e) => e.preventDefault()}>
      <div ref={list} id={listId} role="listbox" aria-label="Results" tabIndex={-1} hidden={found.results.length === 0}>
        {found.results.map((r, i) => (
          <Link {...r.link} key={`${r.kind} ${r.text}`} id={optionId(i + 1)} role="option" aria-selected={i + 1 === selected} tabIndex={-1} onClick={onOpen}>
            <span className="break">
              <Name>{r.text}</Name>
              {r.keys && (
                <span className="search-keys small">
                  {' '}
                  {r.keys.length > 1 ? 'Keys' : 'Key'}: <Name>{r.keys.join(', ')}</Name>
                </span>
              )}
            </span>{' '}
            <span className="small muted nowrap">{r.kind}</span>
          </Link>
        ))}
      </div>
      <p className="small muted" role="status">
        {status(found)} {!found.searching && found.gaps.join(' ')}
      </p>
    </div>
  )
}

function status({ results, total, searching, error }: Found) {
  if (searching) return 'Searching…'
  if (error) return `Secrets, policies and roles were not searched. ${explain(error).what}`
  if (total === 0 && results.length > 0) return 'No exact match. These have a similar spelling.'
  if (total === 0) return 'No matches in this namespace. The search finds secrets and keys only in folders that your token may list, and no values.'
  return total > results.length ? `Showing the best ${results.length} of ${total.toLocaleString('en')}. Add a word to narrow them down.` : `${total} found.`
}
