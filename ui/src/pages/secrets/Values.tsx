import { type ReactNode, useEffect, useRef, useState } from 'react'
import { stringify } from '../../api/json'
import { Button, CopyButton, Menu, type MenuEntry, Name, Segments } from '../../kit'
import { MarkedValue } from '../../kit/PaddedValue'
import { Download } from './Download'
import { asText, type Data, sortedKeys } from './data'

/** `row` replaces the row of `key`. Without a key, it is a new last row. */
interface Editing {
  key?: string
  row?: ReactNode
}

interface Props {
  data: Data
  name?: string
  /** Gives each row an edit button. */
  onEdit?: (key: string, isShown: boolean) => void
  onAdd?: () => void
  /** The entries of a row's menu. */
  more?: (key: string) => MenuEntry[]
  /** The change in progress. No other can start meanwhile. */
  editing?: Editing
}

/** What a secret holds, masked until asked for. */
export function Values({ data, name = 'secret', onEdit, onAdd, more, editing }: Props) {
  const [json, setJson] = useState(false)
  const [shown, setShown] = useState<ReadonlySet<string>>(new Set())
  const keys = sortedKeys(data)
  const all = keys.length > 0 && keys.every((key) => shown.has(key))
  const toggle = (key: string) =>
    setShown((s) => {
      const next = new Set(s)
      if (!next.delete(key)) next.add(key)
      return next
    })
  const text = stringify(data, 2)
  const hidden = JSON.stringify(Object.fromEntries(Object.keys(data).map((k) => [k, '•••'])), null, 2)
  const needsRows = !json || editing !== undefined // an editor keeps its input behind the JSON view
  const newRow = editing?.key === undefined && editing?.row
  const card = useFocusAfter(editing)

  return (
    <section className="card" aria-label="Data" ref={card}>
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
      {!json && keys.length === 0 && !newRow && <p className="muted pad-s">This version has no keys.</p>}
      {needsRows && (keys.length > 0 || newRow) && (
        <dl className="pairs" hidden={json}>
          {keys.map((key) => (
            <div key={key}>
              {(editing?.key === key && editing.row) || (
                <Row name={key} text={asText(data[key])} shown={shown.has(key)} onToggle={() => toggle(key)} onEdit={onEdit} more={more} isLocked={!!editing} />
              )}
            </div>
          ))}
          {newRow && <div>{newRow}</div>}
        </dl>
      )}
      {onAdd && !json && !newRow && (
        <div className="pairs-foot">
          <Button look="quiet" small icon="plus" data-add isDisabled={!!editing} onPress={onAdd}>
            Add a key
          </Button>
        </div>
      )}
    </section>
  )
}

/** When a change ends, focuses its row's edit button. After a key is added or removed, that is "Add a key". */
function useFocusAfter(editing: Editing | undefined) {
  const card = useRef<HTMLElement>(null)
  const previous = useRef<Editing>(undefined)

  useEffect(() => {
    const ended = editing ? undefined : previous.current
    previous.current = editing
    if (!ended || !card.current) return

    const editButton = [...card.current.querySelectorAll<HTMLElement>('[data-edit]')].find((button) => button.dataset.edit === ended.key)
    const target = editButton ?? card.current.querySelector<HTMLElement>('[data-add]')
    target?.focus()
  }, [editing])

  return card
}

interface RowProps extends Pick<Props, 'onEdit' | 'more'> {
  name: string
  text: string
  shown: boolean
  isLocked: boolean
  onToggle: () => void
}

function Row({ name, text, shown, isLocked, onToggle, onEdit, more }: RowProps) {
  const entries = more?.(name).map((entry) => ({ ...entry, disabled: isLocked })) ?? []
  return (
    <>
      <dt>
        <Name>{name}</Name>
      </dt>
      <dd>
        {shown ? (
          <pre className="value">{text ? <MarkedValue>{text}</MarkedValue> : <span className="muted">empty</span>}</pre>
        ) : (
          <span className="dots" role="img" aria-label="hidden">
            ••••••••••••
          </span>
        )}
      </dd>
      <dd className="acts">
        <Button look="quiet" small icon={shown ? 'eyeOff' : 'eye'} aria-label={`${shown ? 'Hide' : 'Show'} ${name}`} onPress={onToggle} />
        <CopyButton text={text} what={name} secret />
        {onEdit && (
          <Button look="quiet" small icon="edit" aria-label={`Edit ${name}`} data-edit={name} isDisabled={isLocked} onPress={() => onEdit(name, shown)} />
        )}
        {entries.length > 0 && <Menu label={`More about ${name}`} small entries={entries} />}
      </dd>
    </>
  )
}
