import './PolicyField.css'
import { useQuery } from '@tanstack/react-query'
import { type ClipboardEvent, type ComponentProps, type KeyboardEvent, useRef, useState } from 'react'
import { list } from '../api/client'
import { foldCase } from '../api/names'
import { Icon, Note, type TextArea } from '.'
import { discreet, useField } from './inputs'
import { Name } from './Name'
import { namesOf, notChosen, suggest, typedNames } from './policyNames'

type Props = ComponentProps<typeof TextArea> & { value: string; onChange: (value: string) => void }

const maxSuggestions = 50

/** Policies as chips. `value` has one name on each line. An unknown name only gets a warning, because it may be created later. */
export default function PolicyField({ value, onChange, ...props }: Props) {
  const { wrapper, control, apiName, notes } = useField(props)
  const input = useRef<HTMLInputElement>(null)
  const { data: listed } = useQuery({
    queryKey: ['policies', { for: 'suggestions' }],
    staleTime: 30_000,
    queryFn: ({ signal }) => list('sys/policies/acl', { signal }).catch(() => null),
  })
  const existing = listed ?? []

  // Typed text is part of the value at once, so that no submit can lose it. A draft is void once the form sets another value.
  const [draft, setDraft] = useState<{ chips: string[]; text: string; value: string }>()
  const { chips, text } = draft?.value === value ? draft : { chips: namesOf(value), text: '' }

  const [open, setOpen] = useState(false)
  const [highlighted, highlight] = useState<string>()
  const matches = suggest(existing, chips, text)
  const options = matches.slice(0, maxSuggestions)
  const locked = props.disabled || props.readOnly
  const expanded = open && !locked && options.length > 0
  const active = expanded ? options.indexOf(highlighted ?? '') : -1

  const plus = (names: string[], typed: string) => [...names, ...notChosen(typedNames(typed, existing), names)]

  function update(chips: string[], text: string) {
    const value = plus(chips, text).join('\n')
    setDraft({ chips, text, value })
    highlight(undefined)
    onChange(value)
  }

  function close() {
    setOpen(false)
    highlight(undefined)
  }

  function add(typed: string) {
    update(plus(chips, typed), '')
    close()
  }

  function remove(name: string | undefined) {
    const others = chips.filter((chip) => chip !== name)
    update(others, text)
    input.current?.focus()
  }

  function onType(typed: string) {
    const afterComma = typed.lastIndexOf(',') + 1
    update(plus(chips, typed.slice(0, afterComma)), typed.slice(afterComma))
  }

  // An input would join the lines of a pasted list.
  function onPaste(e: ClipboardEvent<HTMLInputElement>) {
    const pasted = e.clipboardData.getData('text')
    if (!/[\n,]/.test(pasted)) return

    e.preventDefault()
    const { selectionStart, selectionEnd } = e.currentTarget
    add(text.slice(0, selectionStart ?? 0) + pasted + text.slice(selectionEnd ?? 0))
  }

  function onKeyDown(e: KeyboardEvent) {
    const typesText = e.key.length === 1 || e.key === 'Unidentified' // Android's keyboards do not name their keys
    if (typesText) setOpen(true)
    if (e.nativeEvent.isComposing) return

    switch (e.key) {
      case 'ArrowDown':
      case 'ArrowUp':
        e.preventDefault()
        setOpen(true)
        highlight(options.at(e.key === 'ArrowDown' ? active + 1 : Math.max(active, 0) - 1))
        break
      case 'Enter':
        e.preventDefault()
        add(options[active] ?? text)
        break
      case 'Tab':
        if (options[active]) add(options[active]) // the typed prefix may be the name of another policy
        break
      case 'Escape':
        if (expanded) e.stopPropagation() // an enclosing dialog stays open
        close()
        break
      case 'Backspace':
        if (text === '' && !e.repeat) remove(chips.at(-1))
        break
    }
  }

  function onBlur() {
    const finish = () => {
      setDraft(undefined)
      close()
    }

    // A new chip or warning moves what is below it, so a click that has begun there would miss.
    if (document.body.matches(':active')) document.addEventListener('mouseup', finish, { once: true, capture: true })
    else finish()
  }

  const isMissing = (name: string) => !!listed && name !== 'root' && !listed.includes(foldCase(name))
  const missing = (expanded ? chips : namesOf(value)).filter(isMissing)
  const chipsId = `${control.id}-chips`
  const listId = `${control.id}-list`

  return (
    <div {...wrapper} data-value={value}>
      <div className={props.hideLabel ? 'visually-hidden' : 'field-head'}>
        <label className="label" htmlFor={control.id}>
          {props.label}
        </label>
        {apiName}
      </div>
      <div className="input policy-chips">
        {chips.map((name) => (
          <span key={name} className={isMissing(name) ? 'badge warn' : 'badge accent'}>
            <Name>{name}</Name>
            {!locked && (
              <button type="button" aria-label={`Remove ${name}`} onClick={() => remove(name)}>
                <Icon name="close" size={12} />
              </button>
            )}
          </span>
        ))}
        <input
          {...discreet}
          {...control}
          ref={input}
          role="combobox"
          aria-autocomplete="list"
          aria-expanded={expanded}
          aria-controls={expanded ? listId : undefined}
          aria-activedescendant={active < 0 ? undefined : `${listId}-${active}`}
          aria-describedby={`${chipsId} ${control['aria-describedby'] ?? ''}`}
          placeholder={locked ? undefined : (props.placeholder ?? 'Add a policy…')}
          required={props.required && chips.length === 0}
          disabled={locked}
          value={text}
          onChange={(e) => onType(e.target.value)}
          onClick={() => setOpen(true)}
          onPaste={onPaste}
          onKeyDown={onKeyDown}
          onBlur={onBlur}
        />
        {expanded && <Suggestions id={listId} names={options} active={active} omitted={matches.length - options.length} onPick={add} />}
        <span id={chipsId} className="visually-hidden" aria-live="polite" aria-atomic>
          Selected: {chips.join(', ') || 'none'}.
        </span>
      </div>
      {notes}
      {missing.length > 0 && <Note kind="warn">There is no policy called {missing.join(', ')} yet. It grants nothing until you create it.</Note>}
    </div>
  )
}

function reveal(option: HTMLElement | null) {
  option?.scrollIntoView({ block: 'nearest' })
}

/** The focus stays in the input, which handles the keys. */
function Suggestions({ id, names, active, omitted, onPick }: { id: string; names: string[]; active: number; omitted: number; onPick: (name: string) => void }) {
  return (
    <div id={id} className="popover" role="listbox" aria-label="Suggestions" tabIndex={-1} onMouseDown={(e) => e.preventDefault()}>
      {names.map((name, i) => (
        <button
          key={name}
          id={`${id}-${i}`}
          ref={i === active ? reveal : undefined}
          type="button"
          role="option"
          tabIndex={-1}
          aria-selected={i === active}
          onClick={() => onPick(name)}
        >
          <Name>{name}</Name>
        </button>
      ))}
      {omitted > 0 && (
        <button type="button" role="option" aria-selected={false} disabled>
          Type to search {omitted.toLocaleString('en')} more
        </button>
      )}
    </div>
  )
}
