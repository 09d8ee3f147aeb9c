import { type ReactNode, useEffect, useRef, useState } from 'react'
import { stringify } from '../../api/json'
import { Button, CopyButton, Name, Segments } from '../../kit'
import { Download } from './Download'
import { asText, type Data } from './data'

interface Props {
  data: Data
  name?: string
  /** Gives each row an edit button. */
  onEdit?: (key: string) => void
  /** Shows `editor` in place of the value of `key`. */
  editing?: { key: string; editor: ReactNode }
}

/** What a secret holds, masked until asked for. */
export function Values({ data, name = 'secret', onEdit, editing }: Props) {
  const [json, setJson] = useState(false)
  const [shown, setShown] = useState<ReadonlySet<string>>(new Set())
  const keys = Object.keys(data)
  const all = shown.size === keys.length && keys.length > 0
  const toggle = (key: string) =>
    setShown((s) => {
      const next = new Set(s)
      if (!next.delete(key)) next.add(key)
      return next
    })
  const text = stringify(data, 2)
  const hidden = JSON.stringify(Object.fromEntries(keys.map((k) => [k, '•••'])), null, 2)
  const needsRows = !json || editing !== undefined // an editor keeps its input behind the JSON view
  return (
    <section className="card" aria-label="Data">
      <div className="card-head">
        <Segments
          label="View"
          value={json ? 'json' : 'keys'}
          onChange={(v) => setJson(v === 'json')}
          options={[
            { value: 'keys', label: 'Keys' },
            { value: 'json', label: 'JSON' },
          ]}
        />
        <div className="row">
          <CopyButton text={text} what="all as JSON" secret label="Copy JSON" />
          <Download data={data} name={name} />
          <Button small icon={all ? 'eyeOff' : 'eye'} onPress={() => setShown(all ? new Set() : new Set(keys))}>
            {all ? 'Hide all' : 'Show all'}
          </Button>
        </div>
      </div>
      {json && (
        <div className="snippet json">
          <pre tabIndex={0} role="group" aria-label="The secret as JSON">
            {all ? text : hidden}
          </pre>
        </div>
      )}
      {!json && keys.length === 0 && <p className="muted pad-s">This version has no keys.</p>}
      {needsRows && keys.length > 0 && (
        <dl className="pairs" hidden={json}>
          {keys.map((key) => (
            <Row key={key} name={key} text={asText(data[key])} shown={shown.has(key)} onToggle={() => toggle(key)} onEdit={onEdit} editing={editing} />
          ))}
        </dl>
      )}
    </section>
  )
}

interface RowProps extends Pick<Props, 'onEdit' | 'editing'> {
  name: string
  text: string
  shown: boolean
  onToggle: () => void
}

function Row({ name, text, shown, onToggle, onEdit, editing }: RowProps) {
  const isEditing = editing?.key === name
  const wasEditing = useRef(false)
  const actions = useRef<HTMLElement>(null)

  useEffect(() => {
    const editorClosed = wasEditing.current && !isEditing
    if (editorClosed) actions.current?.querySelector<HTMLElement>('[data-edit]')?.focus()
    wasEditing.current = isEditing
  }, [isEditing])

  if (isEditing) {
    return (
      <div>
        <dt>
          <Name>{name}</Name>
        </dt>
        <dd>{editing.editor}</dd>
      </div>
    )
  }

  return (
    <div>
      <dt>
        <Name>{name}</Name>
      </dt>
      <dd>
        {shown ? (
          <pre className="value">{text || <span className="muted">empty</span>}</pre>
        ) : (
          <span className="dots" role="img" aria-label="hidden">
            ••••••••••••
          </span>
        )}
      </dd>
      <dd className="acts" ref={actions}>
        <Button look="quiet" small icon={shown ? 'eyeOff' : 'eye'} aria-label={`${shown ? 'Hide' : 'Show'} ${name}`} onPress={onToggle} />
        <CopyButton text={text} what={name} secret />
        {onEdit && <Button look="quiet" small icon="edit" aria-label={`Edit ${name}`} data-edit isDisabled={!!editing} onPress={() => onEdit(name)} />}
      </dd>
    </div>
  )
}
