import { useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { writeIn } from '../../api/client'
import { useMay } from '../../api/queries'
import { reread } from '../../api/records'
import { Button, TextField, toast } from '../../kit'
import { duration, seconds } from '../../kit/durations'
import { differing } from '../../kit/fields'
import { ActForm, Card, Facts } from '../../kit/parts'
import { When, withTimes } from '../../kit/When'
import { FieldError } from '../../kit/wrong'
import { at, type Kv, type Metadata } from './kv'

interface Props {
  kv: Kv
  path: string
  meta: Metadata
}

const withoutMidnight = (time: string) => time.replace('T00:00:00Z', '')

/** The settings as people type them: 90d for 2160h0m0s, and a date for midnight in UTC. */
function rotationSettings({ rotate_after = '', expires_at = '' }: Metadata) {
  return { rotate_after: duration(rotate_after), expires_at: withoutMidnight(expires_at) }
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
        <RotationForm kv={kv} path={path} meta={meta} onDone={() => setEditing(false)} />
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
  const client = useQueryClient()
  const [before] = useState(rotationSettings(meta))
  const [values, setValues] = useState(before)
  const changes = differing(values, before)
  const dirty = Object.keys(changes).length > 0
  const bind = (name: keyof typeof values) => ({ value: values[name], onChange: (value: string) => setValues({ ...values, [name]: value.trim() }) })
  const save = async () => {
    if (/^[1-9]\d*$/.test(values.rotate_after)) throw new FieldError('rotate_after', 'Add a unit to "Rotate after", as in 90d.')
    const { checked } = await reread(at.metadata(kv, path))
    await writeIn('kv-v2', kv.mount, `metadata/${path}`, changes, checked)
    await client.invalidateQueries({ queryKey: ['kv', kv.mount, 'metadata'] })
    toast('Metadata saved.')
    onDone()
  }
  return (
    <ActForm action="Save" label="Due dates" onSubmit={save} cancel={onDone} disabled={!dirty} unsaved={dirty}>
      <TextField
        label="Rotate after"
        field="rotate_after"
        hint="The secret is due for rotation when its current version reaches this age, such as 90d."
        {...bind('rotate_after')}
        code
        autoFocus
      />
      <TextField
        label="Expires at"
        field="expires_at"
        hint="A date in UTC, such as 2030-01-31, or an RFC 3339 time. The secret is reported a week earlier. A new version does not move the date."
        {...bind('expires_at')}
        code
      />
      <p className="muted">A due or expired secret is reported as stale, but it can still be read. To remove a setting, leave its field empty.</p>
    </ActForm>
  )
}
