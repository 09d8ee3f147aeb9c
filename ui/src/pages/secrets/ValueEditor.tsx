import { useQuery, useQueryClient } from '@tanstack/react-query'
import { type KeyboardEvent, useEffect, useId, useRef, useState } from 'react'
import { stringify } from '../../api/json'
import { capabilities } from '../../api/queries'
import { Button, Problem, toast } from '../../kit'
import { Unsaved } from '../../kit/parts'
import { Conflict } from './Conflict'
import { at, type Data, type Kv, same } from './kv'
import type { Seen } from './saving'
import { applyUpdate, SecretChanged, type Update, withKey } from './update'
import { decodeValue, encodeValue } from './valueText'
import './valueEditor.css'

/** The key being edited, and the secret when the edit began. Saving compares with that, whatever is fetched later. */
export interface ValueEdit {
  key: string
  start: Data
}

/** Edits one value in its row. */
export function ValueEditor({ kv, path, edit: { key, start }, onClose }: { kv: Kv; path: string; edit: ValueEdit; onClose: () => void }) {
  const [initial] = useState(() => encodeValue(start[key]))
  const [text, setText] = useState(initial.text)
  const [invalid, setInvalid] = useState('')
  const [busy, setBusy] = useState(false)
  const [problem, setProblem] = useState<unknown>()
  const [conflict, setConflict] = useState<Seen>()
  const client = useQueryClient()
  const apiPath = at.data(kv, path)
  const granted = useQuery(capabilities([apiPath])).data?.[apiPath]
  const wasSubmitted = useRef(false)
  const field = useRef<HTMLTextAreaElement>(null)
  const wasFocused = useRef(false)
  const hintId = useId()

  const value = decodeValue(text, initial.encoding)
  const update = withKey({ kv, path, from: start, granted }, key, value)

  useEffect(() => {
    if (wasFocused.current) return // effects run again when the user returns to this tab
    wasFocused.current = true

    field.current?.focus()
    if (!initial.text.includes('\n')) field.current?.select()
  }, [initial])

  const save = async (change: Update) => {
    const refetch = () => client.invalidateQueries({ queryKey: ['kv', kv.mount] })
    setBusy(true)
    setProblem(undefined)

    try {
      await applyUpdate(change)
      await refetch()
      toast(`${path} saved.`)
      onClose()
    } catch (error) {
      void refetch() // so that Cancel shows what is stored
      if (!(error instanceof SecretChanged) || !error.current.data) throw error
      setConflict({ data: error.current.data, version: error.current.version })
    } finally {
      setBusy(false)
    }
  }

  const submit = () => {
    if (value === undefined) return setInvalid('Enter JSON, such as 12, true or "text".')
    // After a lost response, the original value may no longer be stored.
    if (!wasSubmitted.current && same(value, start[key])) return onClose()
    wasSubmitted.current = true

    save(update).catch((error) => {
      setProblem(error)
      field.current?.focus()
    })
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
      {problem !== undefined && <Problem error={problem} />}
      {conflict && (
        <Conflict
          key={stringify(conflict)}
          base={start}
          mine={update.to}
          theirs={conflict.data}
          version={conflict.version}
          save={(merged) => save({ ...update, from: conflict.data, to: merged })}
          onClose={() => setConflict(undefined)}
        />
      )}
      <Unsaved when={text !== initial.text} />
    </div>
  )
}
