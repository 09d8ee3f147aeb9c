import { useState } from 'react'
import { explain } from '../../api/errors'
import { Badge, Button } from '../../kit'
import type { KeyChangesState } from './useKeyChanges'
import './changedKeys.css'

const kinds = ['added', 'changed', 'removed'] as const
const colours = { added: 'good', changed: undefined, removed: 'bad' } as const
const maxNames = 6

/** The keys that a version added, changed and removed, or why they are unknown. */
export function ChangedKeys({ version, state, onLoad }: { version: number; state: KeyChangesState; onLoad: () => void }) {
  if (state === undefined) {
    return (
      <Button small aria-label={`Show the changes of version ${version}`} onPress={onLoad}>
        Show
      </Button>
    )
  }
  if (state === 'loading') return <span className="muted">Loading…</span>
  if ('unknown' in state) return <span className="muted">Unknown: {state.unknown}</span>

  if ('error' in state) {
    return (
      <div className="row">
        <span className="problem break">Could not compare. {explain(state.error).what}</span>
        <Button small onPress={onLoad}>
          Try again
        </Button>
      </div>
    )
  }

  if (state.keys.length === 0) return <span className="muted">No changes</span>
  return (
    <div className="changed-keys">
      {kinds.map((kind) => (
        <KeyNames key={kind} kind={kind} names={state.keys.filter((change) => change.kind === kind).map((change) => change.key)} />
      ))}
    </div>
  )
}

function KeyNames({ kind, names }: { kind: (typeof kinds)[number]; names: string[] }) {
  const [expanded, setExpanded] = useState(false)
  if (names.length === 0) return null

  const shown = expanded ? names : names.slice(0, maxNames)
  return (
    <div>
      <Badge kind={colours[kind]}>{kind}</Badge> <span className="mono break">{shown.join(', ')}</span>{' '}
      {names.length > maxNames && (
        <Button look="quiet" small onPress={() => setExpanded(!expanded)}>
          {expanded ? 'Fewer' : `${names.length - maxNames} more`}
        </Button>
      )}
    </div>
  )
}
