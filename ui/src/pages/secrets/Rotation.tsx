import { useState } from 'react'
import { useMay } from '../../api/queries'
import { Button, TextField } from '../../kit'
import { duration, seconds } from '../../kit/durations'
import { Fresh } from '../../kit/Fresh'
import type { Guard } from '../../kit/guard'
import { ActForm, Card, Facts } from '../../kit/parts'
import { type Shape, useEditor } from '../../kit/useEdits'
import { When, withTimes } from '../../kit/When'
import { FieldError } from '../../kit/wrong'
import { at, type Kv, type Metadata } from './kv'
import { useMetadataTarget } from './useMetadataTarget'

interface Props {
  kv: Kv
  path: string
  meta: Metadata
}

const withoutMidnight = (time: string) => time.replace('T00:00:00Z', '')

/** The settings as people type them: 90d for 2160h0m0s, and a date for midnight in UTC. */
const shape: Shape<Metadata, Record<'rotate_after' | 'expires_at', string>> = {
  values: ({ rotate_after = '', expires_at = '' }) => ({ rotate_after: duration(rotate_after), expires_at: withoutMidnight(expires_at) }),
  body: ({ rotate_after, expires_at }) => ({ rotate_after: rotate_after?.trim(), expires_at: expires_at?.trim() }),
}

/** When a secret was last read, and when it is due. */
export function Rotation({ kv, path, meta }: Props) {
  const mayEdit = useMay(at.metadata(kv, path), 'update')
  const [editing, setEditing] = useState(false)
  const describe = (name: 'rotate_after' | 'expires_at', format: (value: string) => string) => {
    if (meta[name]) return format(meta[name])

    const fallback = meta.custom_metadata?.[name]
    return fallback ? `${format(fallback)} (from custom metadata)` : 'Not set'
  }
  return (
    <Card
      title="Use and rotation"
      actions={
        mayEdit &&
        !editing && (
          <Button small icon="edit" onPress={() => setEditing(true)}>
            Set due dates
          </Button>
        )
      }
    >
      {editing ? (
        <Fresh<Metadata> path={at.metadata(kv, path)}>{(stored) => <RotationForm kv={kv} path={path} meta={stored} onDone={() => setEditing(false)} />}</Fresh>
      ) : (
        <Facts
          of={[
            ['Last read', meta.last_read ? <When at={meta.last_read} /> : 'No read recorded'],
            ['Rotate after', describe('rotate_after', seconds)],
            ['Expires at', describe('expires_at', (time) => withTimes(withoutMidnight(time)))],
          ]}
        />
      )}
    </Card>
  )
}

function RotationForm({ kv, path, meta, onDone }: Props & { onDone: () => void }) {
  const { values, dirty, bind, save } = useEditor(shape, meta)
  const target = useMetadataTarget(kv, path)
  const submit = async (guard: Guard) => {
    if (/^[1-9]\d*$/.test(values.rotate_after.trim())) throw new FieldError('rotate_after', 'Add a unit to "Rotate after", as in 90d.')
    await save(guard, target)
    onDone()
  }
  return (
    <ActForm action="Save" label="Due dates" onSubmit={submit} cancel={onDone} disabled={!dirty} unsaved={dirty}>
      <TextField
        label="Rotate after"
        hint="The secret is due for rotation when its current version reaches this age, such as 90d."
        {...bind('rotate_after')}
        code
        autoFocus
      />
      <TextField
        label="Expires at"
        hint="A date in UTC, such as 2030-01-31, or an RFC 3339 time. The secret is reported a week earlier. A new version does not move the date."
        {...bind('expires_at')}
        code
      />
      <p className="muted">A due or expired secret is reported as stale, but it can still be read. To remove a setting, leave its field empty.</p>
    </ActForm>
  )
}
