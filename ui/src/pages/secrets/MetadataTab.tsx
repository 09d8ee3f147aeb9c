import { useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { writeIn } from '../../api/client'
import { useMay } from '../../api/queries'
import { reread } from '../../api/records'
import { Badge, Button, CheckField, Empty, TextField, toast } from '../../kit'
import { duration, seconds } from '../../kit/durations'
import { differing } from '../../kit/fields'
import { ActForm } from '../../kit/parts'
import { When } from '../../kit/When'
import { newRow, type Row } from './draft'
import { at, type Kv, type Metadata } from './kv'
import { Rotation } from './Rotation'

/** What is known about a secret besides its values; all of it is readable without reading them. */
export function MetadataTab(props: { kv: Kv; path: string; meta: Metadata }) {
  return (
    <div className="stack">
      <Rotation {...props} />
      <MetadataDetails {...props} />
    </div>
  )
}

function MetadataDetails({ kv, path, meta }: { kv: Kv; path: string; meta: Metadata }) {
  const may = useMay(at.metadata(kv, path), 'update')
  const [edit, setEdit] = useState(false)
  if (edit) return <MetadataForm kv={kv} path={path} meta={meta} onDone={() => setEdit(false)} />
  const custom = Object.entries(meta.custom_metadata ?? {})
  return (
    <div className="stack">
      <section className="card" aria-label="Custom metadata">
        <div className="card-head">
          <h2>Custom metadata</h2>
          {may && (
            <Button small icon="edit" onPress={() => setEdit(true)}>
              Edit
            </Button>
          )}
        </div>
        {custom.length === 0 ? (
          <Empty icon="list" title="No custom metadata">
            <p>Use custom metadata for notes that are not secret, such as an owner or a link.</p>
          </Empty>
        ) : (
          <dl className="pairs">
            {custom.map(([k, v]) => (
              <div key={k}>
                <dt>{k}</dt>
                <dd className="break">{v}</dd>
              </div>
            ))}
          </dl>
        )}
      </section>
      <section className="card pad" aria-label="Settings">
        <dl className="facts">
          <dt>Created</dt>
          <dd>
            <When at={meta.created_time} />
          </dd>
          <dt>Last updated</dt>
          <dd>
            <When at={meta.updated_time} />
          </dd>
          <dt>Versions to keep</dt>
          <dd>{meta.max_versions || 'Engine default'}</dd>
          <dt>Check-and-set</dt>
          <dd>{meta.cas_required ? <Badge kind="good">required</Badge> : 'Engine default'}</dd>
          <dt>Deleted after</dt>
          <dd>{meta.delete_version_after === '0s' ? 'Engine default' : seconds(meta.delete_version_after)}</dd>
        </dl>
      </section>
    </div>
  )
}

function MetadataForm({ kv, path, meta, onDone }: { kv: Kv; path: string; meta: Metadata; onDone: () => void }) {
  const client = useQueryClient()
  const [rows, setRows] = useState<Row[]>(() => [...Object.entries(meta.custom_metadata ?? {}).map(([k, v]) => newRow(k, v)), newRow()])
  const [max, setMax] = useState(String(meta.max_versions))
  const [after, setAfter] = useState(duration(meta.delete_version_after))
  const [cas, setCas] = useState(meta.cas_required)
  const change = (id: number, part: Partial<Row>) => setRows((all) => all.map((r) => (r.id === id ? { ...r, ...part } : r)))
  const fields = {
    custom_metadata: Object.fromEntries(rows.filter((r) => r.key).map((r) => [r.key, r.value])),
    max_versions: Number(max),
    cas_required: cas,
    delete_version_after: after,
  }
  const [before] = useState(fields)
  const submit = async () => {
    const { checked } = await reread(at.metadata(kv, path))
    await writeIn('kv-v2', kv.mount, `metadata/${path}`, differing(fields, before), checked)
    await client.invalidateQueries({ queryKey: ['kv', kv.mount, 'metadata'] })
    toast('Metadata saved.')
    onDone()
  }
  return (
    <div className="card pad">
      <ActForm action="Save" label="Metadata" unsaved={Object.keys(differing(fields, before)).length > 0} cancel={onDone} onSubmit={submit}>
        <h2>Custom metadata</h2>
        <div className="rows">
          {rows.map((r, i) => (
            <div className="pair" key={r.id}>
              <input
                className="input"
                aria-label={`Metadata key ${i + 1}`}
                placeholder="owner"
                value={r.key}
                onChange={(e) => change(r.id, { key: e.target.value })}
              />
              <input
                className="input"
                aria-label={`Metadata value ${i + 1}`}
                placeholder="team-storage"
                value={r.value}
                onChange={(e) => change(r.id, { value: e.target.value })}
              />
              <Button
                look="quiet"
                icon="trash"
                aria-label={`Remove ${r.key || `row ${i + 1}`}`}
                onPress={() => setRows((all) => all.filter((o) => o.id !== r.id))}
              />
            </div>
          ))}
          <div>
            <Button small icon="plus" onPress={() => setRows((all) => [...all, newRow()])}>
              Add a line
            </Button>
          </div>
        </div>
        <TextField
          label="Versions to keep"
          field="max_versions"
          type="number"
          min={0}
          hint="Enter 0 to use the engine’s default."
          value={max}
          onChange={setMax}
        />
        <TextField
          label="Delete versions after"
          field="delete_version_after"
          hint="For example 30d. Enter 0s to use the engine’s setting."
          value={after}
          onChange={setAfter}
          code
        />
        <CheckField label="Require check-and-set: writes must specify the current version" field="cas_required" checked={cas} onChange={setCas} />
      </ActForm>
    </div>
  )
}
