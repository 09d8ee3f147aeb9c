import { stringify } from '../api/json'
import { Button } from './Button'
import { Dialog } from './Dialog'
import type { Conflict, Side } from './rebase'

export type LabelledConflict = Conflict & { label: string }

function describe(value: unknown) {
  if (Array.isArray(value)) return value.join('\n') || '(empty)'
  if (typeof value === 'string') return value || '(empty)'
  return stringify(value, 2) || '(empty)'
}

/** Asks whose values to keep, for fields that the user and someone else have both changed. */
export function ConflictDialog({ conflicts, onChoose, onClose }: { conflicts: LabelledConflict[]; onChoose: (side: Side) => void; onClose: () => void }) {
  return (
    <Dialog title="Someone else changed this too" onClose={onClose} wide alert>
      <div className="stack">
        <p className="muted">Nothing has been saved yet. Your other changes are saved with either choice.</p>
        {conflicts.map(({ label, key, mine, theirs }) => (
          <section key={`${label} ${key}`} className="conflict">
            <h3 className="break">{key === undefined ? label : `${label}: ${key}`}</h3>
            {Object.entries({ Theirs: theirs, Yours: mine }).map(([side, value]) => (
              <div key={side}>
                <span className="small muted">{side}</span>
                <pre>{describe(value)}</pre>
              </div>
            ))}
          </section>
        ))}
      </div>
      <div className="buttons">
        <Button onPress={onClose} autoFocus>
          Cancel
        </Button>
        <Button onPress={() => onChoose('theirs')}>Keep theirs</Button>
        <Button look="danger" onPress={() => onChoose('mine')}>
          Overwrite theirs
        </Button>
      </div>
    </Dialog>
  )
}
