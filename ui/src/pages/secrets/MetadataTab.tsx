import { useState } from 'react'
import { useMay } from '../../api/queries'
import { Badge, Button, Empty } from '../../kit'
import { seconds } from '../../kit/durations'
import { Fresh } from '../../kit/Fresh'
import { When } from '../../kit/When'
import { at, type Kv, type Metadata } from './kv'
import { MetadataForm } from './MetadataForm'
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
  if (edit)
    return <Fresh<Metadata> path={at.metadata(kv, path)}>{(stored) => <MetadataForm kv={kv} path={path} meta={stored} onDone={() => setEdit(false)} />}</Fresh>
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
