import { useNavigate } from '@tanstack/react-router'
import { useEffect, useRef, useState } from 'react'
import { Dialog } from '../kit'
import { navEntries, useNavEntries } from './nav'
import { searchFieldId } from './search/Search'

const typing = (e: KeyboardEvent) =>
  e.target instanceof HTMLElement &&
  (e.target.isContentEditable ||
    /^(INPUT|TEXTAREA|SELECT)$/.test(e.target.tagName) ||
    e.composedPath().some((n) => n instanceof HTMLElement && n.isContentEditable))

// Parts of a page that are not shown now are in the document too.
const first = (selector: string) => [...document.querySelectorAll<HTMLElement>(selector)].find((e) => e.checkVisibility())

/** The keys that work on every page. They wait while something is typed or a dialog is open. */
export function Shortcuts() {
  const navigate = useNavigate()
  const [help, setHelp] = useState(false)
  const offered = useNavEntries()
  const going = useRef(0)
  useEffect(() => {
    const press = (e: KeyboardEvent) => {
      if ((e.ctrlKey || e.metaKey) && e.key.toLowerCase() === 'k' && !document.querySelector('[role="dialog"], [role="alertdialog"]')) {
        e.preventDefault()
        const field = document.getElementById(searchFieldId) as HTMLInputElement
        field.focus()
        return field.select()
      }
      if (e.ctrlKey || e.metaKey || e.altKey || typing(e) || document.querySelector('[role="dialog"], [role="alertdialog"]')) return
      const entry = Date.now() - going.current < 1500 && navEntries.find((n) => n.key === e.key)
      going.current = e.key === 'g' ? Date.now() : 0
      if (entry) void navigate({ to: entry.to })
      else if (e.key === '/') first('main [data-search]')?.focus()
      else if (e.key === 'n') first('main [data-create]')?.click()
      else if (e.key === '?') setHelp(true)
      else return
      e.preventDefault()
    }
    document.addEventListener('keydown', press)
    return () => document.removeEventListener('keydown', press)
  }, [navigate])
  if (!help) return null
  return (
    <Dialog title="Keyboard shortcuts" onClose={() => setHelp(false)}>
      <dl className="facts">
        <dt>
          <kbd>Ctrl</kbd> <kbd>K</kbd>
        </dt>
        <dd>Search secrets, keys, people, policies, roles and pages</dd>
        <dt>
          <kbd>/</kbd>
        </dt>
        <dd>Search on this page</dd>
        <dt>
          <kbd>n</kbd>
        </dt>
        <dd>Create a new item on this page</dd>
        {offered.map((e) => (
          <div key={e.to} className="contents">
            <dt>
              <kbd>g</kbd> <kbd>{e.key}</kbd>
            </dt>
            <dd>Go to {e.label}</dd>
          </div>
        ))}
        <dt>
          <kbd>?</kbd>
        </dt>
        <dd>Show this list</dd>
      </dl>
    </Dialog>
  )
}
