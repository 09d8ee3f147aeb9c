import { Button, CheckField, TextField } from '../../kit'
import { duration } from '../../kit/durations'
import type { Guard } from '../../kit/guard'
import { ActForm } from '../../kit/parts'
import { type Shape, useEditor } from '../../kit/useEdits'
import type { Kv, Metadata } from './kv'
import { useMetadataTarget } from './useMetadataTarget'

type Pair = [key: string, value: string]

const emptyPair: Pair = ['', '']

function toMap(pairs: Pair[]) {
  const used = pairs.filter(([key, value]) => key || value)
  if (used.some(([key]) => !key)) throw new Error('A line has a value but no key. Enter a key or remove the line.')

  const twice = used.find(([key], i) => used.findIndex(([other]) => other === key) !== i)
  if (twice) throw new Error(`The key “${twice[0]}” exists twice.`)
  return Object.fromEntries(used)
}

const shape: Shape<Metadata, { custom_metadata: Pair[]; max_versions: string; delete_version_after: string; cas_required: boolean }> = {
  values: (meta) => ({
    custom_metadata: [...Object.entries(meta.custom_metadata ?? {}), emptyPair],
    max_versions: String(meta.max_versions),
    delete_version_after: duration(meta.delete_version_after),
    cas_required: meta.cas_required,
  }),
  body: ({ custom_metadata, max_versions, ...rest }) => ({
    ...rest,
    custom_metadata: custom_metadata && toMap(custom_metadata),
    max_versions: max_versions === undefined ? undefined : Number(max_versions),
  }),
}

export function MetadataForm({ kv, path, meta, onDone }: { kv: Kv; path: string; meta: Metadata; onDone: () => void }) {
  const { values, dirty, bind, save } = useEditor(shape, meta)
  const target = useMetadataTarget(kv, path)
  const { value: pairs, onChange: setPairs } = bind('custom_metadata')
  const submit = (guard: Guard) => save(guard, target).then(onDone)

  return (
    <div className="card pad">
      <ActForm action="Save" label="Metadata" unsaved={dirty} cancel={onDone} onSubmit={submit}>
        <h2>Custom metadata</h2>
        <div className="rows">
          {pairs.map(([key, value], i) => (
            // biome-ignore lint/suspicious/noArrayIndexKey: a line has no identity while its key is typed
            <div className="pair" key={i}>
              <input
                className="input"
                aria-label={`Metadata key ${i + 1}`}
                placeholder="owner"
                value={key}
                onChange={(e) => setPairs(pairs.with(i, [e.target.value, value]))}
              />
              <input
                className="input"
                aria-label={`Metadata value ${i + 1}`}
                placeholder="team-storage"
                value={value}
                onChange={(e) => setPairs(pairs.with(i, [key, e.target.value]))}
              />
              <Button look="quiet" icon="trash" aria-label={`Remove ${key || `row ${i + 1}`}`} onPress={() => setPairs(pairs.toSpliced(i, 1))} />
            </div>
          ))}
          <div>
            <Button small icon="plus" onPress={() => setPairs([...pairs, emptyPair])}>
              Add a line
            </Button>
          </div>
        </div>
        <TextField label="Versions to keep" type="number" min={0} hint="Enter 0 to use the engine’s default." {...bind('max_versions')} />
        <TextField label="Delete versions after" hint="For example 30d. Enter 0s to use the engine’s setting." {...bind('delete_version_after')} code />
        <CheckField
          label="Require check-and-set: writes must specify the current version"
          field="cas_required"
          checked={values.cas_required}
          onChange={bind('cas_required').onChange}
        />
      </ActForm>
    </div>
  )
}
