import { type KeyboardEvent, useEffect, useId, useRef, useState } from 'react'
import { stringify } from '../../api/json'
import { useMay } from '../../api/queries'
import { Button, Problem } from '../../kit'
import { Unsaved } from '../../kit/parts'
import { Conflict } from './Conflict'
import { at, type Kv, same } from './kv'
import { patch } from './merge'
import { type Seen, useSaving } from './saving'
import { decodeValue, encodeValue } from './valueText'
import './valueEditor.css'

/** The key being edited, and the secret when the edit began. Check-and-set uses that version, whatever is fetched later. */
export interface ValueEdit {
  key: string
  start: Seen
}

/** Edits one value in its row. */
export function ValueEditor({ kv, path, edit: { key, start }, onClose }: { kv: Kv; path: string; edit: ValueEdit; onClose: () => void }) {
  const [initial] = useState(() => encodeValue(start.data[key]))
  const [text, setText] = useState(initial.text)
  const [invalid, setInvalid] = useState('')
  const mayUpdate = useMay(at.data(kv, path), 'update')
  const { save, busy, saved, problem, conflict, settle } = useSaving(kv, path, false, start, { mustExist: true })
  const field = useRef<HTMLTextAreaElement>(null)
  const wasFocused = useRef(false)
  const hintId = useId()

  const value = decodeValue(text, initial.encoding)
  const data = { ...start.data, [key]: value }

  useEffect(() => {
    if (wasFocused.current) return // effects run again when the user returns to this tab
    wasFocused.current = true

    field.current?.focus()
    if (!initial.text.includes('\n')) field.current?.select()
  }, [initial])

  useEffect(() => {
    if (saved) onClose()
  }, [saved, onClose])

  const submit = () => {
    if (value === undefined) return setInvalid('Enter JSON, such as 12, true or "text".')
    if (same(value, start.data[key])) return onClose()

    const needsUpdate = patch(start.data, data) === undefined
    if (needsUpdate && !mayUpdate) return setInvalid('Saving null needs the update capability.')

    save(data).catch(() => field.current?.focus()) // the error is in `problem`
  }

  const onKeyDown = (e: KeyboardEvent) => {
    if (busy || e.nativeEvent.isComposing) return
    if (e.key === 'Escape') return onClose()

    if (e.key === 'Enter' && !e.shiftKey && e.target === field.current) {
      e.preventDefault()
      submit()
    }
  }

  return (
    <div className="value-editor">
      <div className="field" onKeyDownCapture={onKeyDown}>
        <textarea
          ref={field}
          className="input code"
          aria-label={`Value of ${key}`}
          aria-describedby={hintId}
          aria-invalid={invalid !== ''}
          rows={Math.min(text.split('\n').length, 12)}
          value={text}
          readOnly={busy}
          autoComplete="off"
          autoCapitalize="off"
          autoCorrect="off"
          spellCheck={false}
          enterKeyHint="done"
          onChange={(e) => {
            setText(e.target.value)
            setInvalid('')
          }}
        />
        {invalid && (
          <p className="problem" role="alert">
            {invalid}
          </p>
        )}
        <div className="row">
          <Button look="primary" small busy={busy} onPress={submit}>
            Save
          </Button>
          <Button small isDisabled={busy} onPress={onClose}>
            Cancel
          </Button>
          <span className="hint" id={hintId}>
            {initial.encoding === 'json' && 'This value is JSON. '}
            Enter saves. Shift+Enter adds a line.
          </span>
        </div>
      </div>
      {problem !== undefined && !conflict && <Problem error={problem} />}
      {conflict && !saved && (
        <Conflict key={stringify(conflict)} base={start.data} mine={data} theirs={conflict.data} version={conflict.version} save={save} onClose={settle} />
      )}
      <Unsaved when={!saved && text !== initial.text} />
    </div>
  )
}
