import { useNavigate } from '@tanstack/react-router'
import { useState } from 'react'
import { Button, Check, Dialog, Name, Problem } from '../../kit'
import { Diff } from './Diff'
import type { Data, Kv } from './kv'
import type { Seen } from './saving'

/** What is about to be saved, before it is. */
export function Review({
  at,
  start,
  data,
  saving: { busy, problem },
  onSave,
  onClose,
}: {
  at: string
  start: Seen
  data: Data
  saving: { busy: boolean; problem: unknown }
  onSave: () => void
  onClose: () => void
}) {
  const [reveal, setReveal] = useState(false)
  const isNew = start.version <= 0
  return (
    <Dialog title={isNew ? 'Create this secret' : 'Save a new version'} onClose={onClose} wide>
      <p className="muted break">
        <Name>{at}</Name>
        {!isNew && `, based on version ${start.version}`}
      </p>
      <Diff from={start.data} to={data} fromName={isNew ? 'Before' : `Version ${start.version}`} toName="After" reveal={reveal} />
      <Check checked={reveal} onChange={setReveal}>
        Show values
      </Check>
      {problem !== undefined && <Problem error={problem} />}
      <div className="buttons">
        <Button onPress={onClose}>Back</Button>
        <Button look="primary" busy={busy} autoFocus onPress={onSave}>
          Save
        </Button>
      </div>
    </Dialog>
  )
}

/** A new secret was to go where another one is. */
export function Taken({ kv, path, onClose }: { kv: Kv; path: string; onClose: () => void }) {
  const navigate = useNavigate()
  return (
    <Dialog title="This path is taken" onClose={onClose}>
      <p>
        There is already a secret at{' '}
        <span className="code break">
          <Name>{kv.mount + path}</Name>
        </span>
        . That secret was not changed, and your input is still in the form.
      </p>
      <div className="buttons">
        <Button onPress={() => void navigate({ to: '/secrets/$mount/show/$', params: { mount: kv.mount, _splat: path }, ignoreBlocker: true })}>
          Open that secret
        </Button>
        <Button look="primary" autoFocus onPress={onClose}>
          Choose another path
        </Button>
      </div>
    </Dialog>
  )
}
