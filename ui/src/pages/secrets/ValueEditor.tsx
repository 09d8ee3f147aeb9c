import { type KeyboardEvent, type SyntheticEvent, useEffect, useId, useRef, useState } from 'react'
import { stringify } from '../../api/json'
import { Button, Name, Problem, TextField, toast } from '../../kit'
import { confirmPadding } from '../../kit/confirmPadding'
import { useGuard } from '../../kit/guard'
import { discreet } from '../../kit/inputs'
import { PaddingNote } from '../../kit/PaddedValue'
import { Unsaved } from '../../kit/parts'
import { Cancelled } from '../../kit/useAct'
import { isOneLine, valueInput } from '../../kit/valueInput'
import { visible } from '../../kit/visible'
import { Conflict } from './Conflict'
import { sameAt } from './data'
import { Generate } from './Generate'
import { type Data, type Kv, same } from './kv'
import { keyExists, newKeyProblem } from './newKey'
import { looksLikeFile } from './paste'
import type { Seen } from './saving'
import { SecretChanged, type Update, withKey } from './update'
import { useUpdate } from './useUpdate'
import { decodeValue, encodeValue } from './valueText'
import './valueEditor.css'

interface Props {
  kv: Kv
  path: string
  /** The key to edit. Without it, the user names a new key. */
  name?: string
  /** The secret when the edit began. Saving compares with that, whatever is fetched later. */
  start: Data
  /** The user has revealed the value, so the editor starts with it. */
  isShown?: boolean
  onClose: () => void
}

/** The cells of a row that changes a value or adds a key. The old value is not on the page until the user asks for it. */
export function ValueEditor({ kv, path, name, start, isShown = false, onClose }: Props) {
  const isNew = name === undefined
  const [old] = useState(() => encodeValue(isNew ? '' : start[name]))
  const [hidesOld, setHidesOld] = useState(!isNew && !isShown)
  const [text, setText] = useState(hidesOld ? '' : old.text)
  const [key, setKey] = useState(name ?? '')
  const [keyProblem, setKeyProblem] = useState<string>()
  const [invalid, setInvalid] = useState('')
  const [busy, setBusy] = useState(false)
  const [problem, setProblem] = useState<unknown>()
  const [conflict, setConflict] = useState<Seen>()
  const { base, apply } = useUpdate(kv, path, start)
  const [guard, dialog] = useGuard()
  const wasSubmitted = useRef(false)
  const keyField = useRef<HTMLInputElement>(null)
  const field = useRef<HTMLTextAreaElement>(null)
  const wasFocused = useRef(false)
  const hintId = useId()

  // A string that replaces a hidden one is saved as typed, whatever line endings the old one had.
  const encoding = hidesOld && typeof start[key] === 'string' ? 'plain' : old.encoding
  const value = decodeValue(text, encoding)
  const update = withKey(base, key, value)
  const keepsOld = hidesOld && text === ''
  const isEdited = !keepsOld && text !== old.text

  useEffect(() => {
    if (wasFocused.current) return // effects run again when the user returns to this tab
    wasFocused.current = true

    const first = keyField.current ?? field.current
    first?.focus()
    if (!old.text.includes('\n')) first?.select()
  }, [old])

  const changeText = (next: string) => {
    setText(next)
    setInvalid('')
  }

  const fill = (next: string) => {
    changeText(next)
    requestAnimationFrame(() => field.current?.focus()) // an open menu keeps the focus
  }

  const showOld = () => {
    setHidesOld(false)
    fill(old.text)
  }

  const refuseKey = (reason: string) => {
    setKeyProblem(reason)
    requestAnimationFrame(() => keyField.current?.focus()) // an open dialog keeps the focus
  }

  const save = async (change: Update) => {
    setBusy(true)
    setProblem(undefined)

    try {
      await apply(change)
      toast(`${visible(path)} saved.`)
      onClose()
    } catch (error) {
      if (!(error instanceof SecretChanged) || !error.current.data) throw error

      const { data, version } = error.current
      const isTaken = isNew && Object.hasOwn(data, key) && !sameAt(data, update.to, key)
      setConflict(isTaken ? undefined : { data, version })
      if (isTaken) refuseKey(keyExists)
    } finally {
      setBusy(false)
    }
  }

  const submit = async () => {
    if (busy) return
    if (keepsOld) return onClose()

    const reason = isNew && newKeyProblem(start, key)
    if (reason) return refuseKey(reason)
    if (value === undefined) return setInvalid('Enter JSON, such as 12, true or "text".')

    // After a lost response, the original value may no longer be stored.
    if (!wasSubmitted.current && same(update.to, start)) return onClose()

    try {
      await confirmPadding(guard, [[key, value]])
      wasSubmitted.current = true
      await save(update)
    } catch (error) {
      if (!(error instanceof Cancelled)) setProblem(error)
      requestAnimationFrame(() => field.current?.focus()) // an open dialog keeps the focus
    }
  }

  const onKeyDown = (e: KeyboardEvent) => {
    const isInMenu = !e.currentTarget.contains(e.target as Node)
    if (busy || isInMenu || e.nativeEvent.isComposing) return
    if (e.key === 'Escape') return onClose()
    if (e.key !== 'Enter' || e.target !== keyField.current) return

    e.preventDefault()
    field.current?.focus()
  }

  // Key names are not secret, so a file must not end up in one.
  const refuseFile = (e: SyntheticEvent, pasted: string) => {
    if (!looksLikeFile(pasted)) return
    e.preventDefault()
    setKeyProblem(`Paste only the key’s name here. To import a file, choose “${kv.v2 ? 'New version' : 'Edit'}”.`)
  }

  return (
    <>
      {isNew ? (
        <dt className="new-key" onKeyDownCapture={onKeyDown}>
          <TextField
            ref={keyField}
            label="Name of the new key"
            hideLabel
            code
            placeholder="Key"
            value={key}
            problem={keyProblem}
            readOnly={busy}
            enterKeyHint="next"
            onChange={(next) => {
              setKey(next)
              setKeyProblem(undefined)
            }}
            onPaste={(e) => refuseFile(e, e.clipboardData.getData('text'))}
            onDrop={(e) => refuseFile(e, e.dataTransfer.getData('text'))}
          />
        </dt>
      ) : (
        <dt>
          <Name>{name}</Name>
        </dt>
      )}
      <dd className="value-editor">
        <div className="field" onKeyDownCapture={onKeyDown}>
          <textarea
            {...discreet}
            {...valueInput(changeText, submit)}
            ref={field}
            className="input code"
            aria-label={`Value of ${name ?? 'the new key'}`}
            aria-describedby={hintId}
            aria-invalid={invalid !== ''}
            placeholder={hidesOld ? 'New value' : 'Value'}
            rows={Math.min(text.split('\n').length, 12)}
            value={text}
            readOnly={busy}
            enterKeyHint="done"
            onChange={(e) => changeText(e.target.value)}
          />
          {encoding !== 'json' && <PaddingNote value={text} onChange={fill} />}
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
            {encoding !== 'json' && !busy && (
              <Generate label="Generate a value" onMake={fill}>
                Generate
              </Generate>
            )}
            {keepsOld && (
              <Button look="quiet" small icon="eye" onPress={showOld}>
                Edit the current value
              </Button>
            )}
          </div>
          <p className="hint" id={hintId}>
            {encoding === 'json' && 'This value is JSON. '}
            {hidesOld && 'An empty field keeps the current value. '}
            {isOneLine(text) && 'Enter saves. Shift+Enter adds a line.'}
          </p>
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
        {dialog}
        <Unsaved when={isEdited || key !== (name ?? '')} />
      </dd>
    </>
  )
}
