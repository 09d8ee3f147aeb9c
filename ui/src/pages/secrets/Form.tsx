import { lazy, Suspense, type SyntheticEvent, useState } from 'react'
import { Button, Loading, Note, Segments } from '../../kit'
import { PaddingNote } from '../../kit/PaddedValue'
import { valueInput } from '../../kit/valueInput'
import type { Data } from './data'
import { type Draft, dataOf, draftOf, newRow, type Row, withPasted } from './draft'
import { Generate } from './Generate'
import { explainDoubts, Paste, Warnings } from './Paste'
import { looksLikeFile, read } from './paste'

const Editor = lazy(() => import('../../kit/Editor'))

/** Edits a secret's keys and values, as rows or as JSON. */
export function Form({ draft, onChange, onSubmit }: { draft: Draft; onChange: (draft: Draft) => void; onSubmit: () => void }) {
  const [shown, show] = useState(false)
  const { data, problem } = dataOf(draft)
  const [stuck, setStuck] = useState('')
  const [pasting, setPasting] = useState(false)
  const [warnings, setWarnings] = useState<string[]>()
  const take = (more: Data) => {
    setPasting(false)
    setWarnings([])
    onChange(draftOf(Object.fromEntries([...Object.entries(data ?? {}), ...Object.entries(more)])))
  }
  const turn = (mode: Draft['mode']) => {
    if (mode === draft.mode) return
    if (!data) return setStuck(problem ?? '')
    setStuck('')
    onChange({ ...draftOf(data), mode })
  }
  const change = (id: number, part: Partial<Row>) => onChange({ ...draft, rows: draft.rows.map((r) => (r.id === id ? { ...r, ...part } : r)) })
  const [added, setAdded] = useState<number>()
  const add = () => {
    const row = newRow()
    setAdded(row.id)
    onChange({ ...draft, rows: [...draft.rows, row] })
  }
  // Keys are not secret, so a file that lands in a key field is split into rows or refused.
  const split = (e: SyntheticEvent, id: number, text: string) => {
    if (!looksLikeFile(text)) return
    e.preventDefault()
    try {
      const parsed = read(text)
      if (parsed.data) onChange(withPasted(draft, id, parsed.data))
      setWarnings(explainDoubts(parsed.doubts, 'use “Import from a file…”, and choose its program'))
    } catch (problem) {
      setWarnings([`Nothing was pasted: the text looks like a file rather than a key name, but is not valid .env or JSON. ${(problem as Error).message}`])
    }
  }
  return (
    <div className="stack">
      <div className="spread">
        <Segments
          label="Edit as"
          value={draft.mode}
          onChange={turn}
          options={[
            { value: 'rows', label: 'Keys' },
            { value: 'json', label: 'JSON' },
          ]}
        />
        {draft.mode === 'rows' && (
          <Button small look="quiet" icon={shown ? 'eyeOff' : 'eye'} onPress={() => show(!shown)}>
            {shown ? 'Hide values' : 'Show values'}
          </Button>
        )}
      </div>
      {stuck && <Note kind="warn">{stuck}</Note>}
      <div role="status" className="contents">
        <Warnings of={warnings} />
      </div>
      {draft.mode === 'json' ? (
        <Suspense fallback={<Loading />}>
          <Editor label="Secret as JSON" value={draft.json} onChange={(json) => onChange({ ...draft, json })} />
        </Suspense>
      ) : (
        <div className={shown ? 'rows' : 'rows hide'}>
          {draft.rows.map((r, i) => (
            <div className="pair" key={r.id}>
              <input
                className="input code"
                aria-label={`Key ${i + 1}`}
                placeholder="key"
                value={r.key}
                // biome-ignore lint/a11y/noAutofocus: the user has just asked for this row
                autoFocus={r.id === added}
                autoComplete="off"
                spellCheck={false}
                onChange={(e) => change(r.id, { key: e.target.value })}
                onPaste={(e) => split(e, r.id, e.clipboardData.getData('text'))}
                onDrop={(e) => split(e, r.id, e.dataTransfer.getData('text'))}
              />
              <div>
                <textarea
                  {...valueInput((value) => change(r.id, { value }), onSubmit)}
                  className="input code"
                  aria-label={`Value ${i + 1}${r.encoding === 'json' ? ', as JSON' : ''}`}
                  placeholder={r.encoding === 'json' ? 'JSON' : 'value'}
                  rows={1}
                  value={r.value}
                  autoComplete="off"
                  spellCheck={false}
                  onChange={(e) => change(r.id, { value: e.target.value })}
                />
                {r.encoding !== 'json' && <PaddingNote value={r.value} onChange={(value) => change(r.id, { value })} />}
              </div>
              <div className="row">
                {r.encoding !== 'json' && <Generate label={`Generate a value for ${r.key || `row ${i + 1}`}`} onMake={(value) => change(r.id, { value })} />}
                <Button
                  look="quiet"
                  icon="trash"
                  aria-label={`Remove ${r.key || `row ${i + 1}`}`}
                  onPress={() => onChange({ ...draft, rows: draft.rows.filter((o) => o.id !== r.id) })}
                />
              </div>
            </div>
          ))}
          <div className="row">
            <Button small icon="plus" onPress={add}>
              Add a key
            </Button>
            <Button small look="quiet" icon="download" isDisabled={!data} onPress={() => setPasting(true)}>
              Import from a file…
            </Button>
          </div>
        </div>
      )}
      {draft.mode === 'json' && problem && (
        <p className="problem" role="status">
          {problem}
        </p>
      )}
      {pasting && <Paste onTake={take} onClose={() => setPasting(false)} />}
    </div>
  )
}
