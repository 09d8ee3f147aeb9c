import { useQueryClient } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { useEffect, useRef, useState } from 'react'
import { Button, CopyButton, counted, Name, Note, Problem } from '../../kit'
import { useGuard } from '../../kit/guard'
import { Unsaved } from '../../kit/leaving'
import { useAct } from '../../kit/useAct'
import { When } from '../../kit/When'
import type { Place } from './Frame'
import { KeepLoaded } from './KeepLoaded'
import { unloadAfterRecovery } from './ownSnapshot'
import { listBelow, recoverMissing, type Tally } from './recovery'

const secrets = (n: number) => counted(n, 'secret')

/** Recovers the secrets below a folder that have no live value, after a dry run and a confirmation. */
export function RecoverFolder({ snapshot, source, path, onDone }: Place & { onDone: (tally?: Tally) => void }) {
  const client = useQueryClient()
  const act = useAct()
  const [guard, dialog] = useGuard()
  const [status, report] = useState('')
  const [writing, setWriting] = useState(false)
  const running = useRef<AbortController>(undefined)
  useEffect(() => () => running.current?.abort(), [])

  const run = async () => {
    running.current = new AbortController()
    const { signal } = running.current
    const progress = { signal, report }
    const folder = { id: snapshot.snapshot_id, source, path }
    try {
      const plan = await recoverMissing(folder, await listBelow(folder, progress), progress)
      if (signal.aborted) return
      if (plan.recovered.length === 0) return onDone(plan)
      report('')
      const confirmed = await guard.confirm({
        title: `Recover ${secrets(plan.recovered.length)} in ${source.mount}${path}?`,
        action: 'Recover',
        look: 'primary',
        text: (
          <div className="stack-s">
            <p>
              These secrets are missing, deleted or destroyed in the live data. Recovery restores the values that they had on{' '}
              <When at={snapshot.taken_at ?? ''} />:
            </p>
            <Lines label="Secrets to recover" lines={plan.recovered} />
            <Rest tally={plan} />
            <KeepLoaded id={snapshot.snapshot_id} />
          </div>
        ),
      })
      onDone(undefined)
      setWriting(true)
      const made = await recoverMissing(folder, plan.recovered, progress, confirmed)
      const failures = [...plan.failures, ...made.failures]
      onDone({ ...made, kept: plan.kept + made.kept, empty: plan.empty, failures })

      const isComplete = !made.interrupted && made.remaining.length === 0 && failures.length === 0
      if (isComplete) await unloadAfterRecovery()
    } catch (e) {
      if (!signal.aborted) throw e
    } finally {
      setWriting(false)
      report('')
      void client.invalidateQueries({ queryKey: ['kv', source.mount] })
    }
  }
  return (
    <div className="stack">
      <div className="row">
        <Button look="primary" icon="undo" busy={act.busy && !dialog} onPress={() => void act.run(run)}>
          Recover this folder…
        </Button>
        {status && <Button onPress={() => running.current?.abort()}>Stop</Button>}
        <span className="muted">{status || 'Restores missing secrets. Existing values are not overwritten.'}</span>
      </div>
      {act.problem !== undefined && <Problem error={act.problem} />}
      {dialog}
      <Unsaved when={writing}>Leaving stops the recovery, and you will not see which secrets it wrote.</Unsaved>
    </div>
  )
}

/** Lists what a recovery wrote, and what it did not. */
export function Outcome({ tally, mount, path }: { tally: Tally; mount: string; path: string }) {
  const { recovered, interrupted, remaining, failures } = tally
  const incomplete = !!interrupted || remaining.length > 0
  return (
    <>
      {interrupted && <Problem error={interrupted.error} />}
      <div role="status">
        <Note kind={incomplete || failures.length > 0 ? 'warn' : recovered.length > 0 ? 'good' : 'info'}>
          <div className="stack-s">
            <p>
              {incomplete && (interrupted ? 'Stopped by an error. ' : 'Stopped. ')}
              {recovered.length > 0 ? `Recovered ${secrets(recovered.length)}.` : !interrupted && 'Nothing was recovered.'}{' '}
              <Link to="/secrets/$mount/list/$" params={{ mount, _splat: path }}>
                Open the live folder
              </Link>
            </p>
            <Lines label="Recovered secrets" lines={recovered} />
            {interrupted?.path && (
              <p>
                The request for{' '}
                <code className="break">
                  <Name>{interrupted.path}</Name>
                </code>{' '}
                failed, but that secret may have been written.
              </p>
            )}
            {remaining.length > 0 && <p>Not attempted: {secrets(remaining.length)}. To continue, recover this folder again.</p>}
            <Lines label="Secrets not attempted" lines={remaining} />
            <Rest tally={tally} />
          </div>
        </Note>
      </div>
    </>
  )
}

/** What is left out, and why. */
function Rest({ tally: { kept, empty, failures, warnings } }: { tally: Tally }) {
  return (
    <>
      {kept > 0 && <p>Unchanged: {secrets(kept)} with a live value. To replace a value, recover that secret individually.</p>}
      {empty > 0 && <p>Skipped: {secrets(empty)} already deleted or destroyed in the snapshot.</p>}
      {failures.length > 0 && <p>{secrets(failures.length)} cannot be recovered:</p>}
      <Lines label="Errors" lines={failures} />
      <Lines label="Warnings" lines={warnings} />
      <p>
        Only this snapshot was checked. For secrets that it lacks, load another, or search all with <code>vault recover -recursive</code>.
      </p>
    </>
  )
}

const shownLines = 200

function Lines({ label, lines }: { label: string; lines: string[] }) {
  if (lines.length === 0) return null
  return (
    <ul className="path-list mono" aria-label={label} tabIndex={0}>
      {lines.slice(0, shownLines).map((line) => (
        <li key={line}>
          <Name>{line}</Name>
        </li>
      ))}
      {lines.length > shownLines && (
        <li>
          and {(lines.length - shownLines).toLocaleString('en')} more <CopyButton text={lines.join('\n')} what="the whole list" />
        </li>
      )}
    </ul>
  )
}
