import { useQueryClient } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { useEffect, useRef, useState } from 'react'
import { Button, Note, Problem } from '../../kit'
import { useGuard } from '../../kit/guard'
import { useAct } from '../../kit/useAct'
import { Moment } from '../../kit/When'
import type { Place } from './Frame'
import { listBelow, recoverMissing, type Tally } from './recovery'

const secrets = (n: number) => `${n.toLocaleString('en')} ${n === 1 ? 'secret' : 'secrets'}`

/** Recovers the secrets below a folder that have no live value, after a dry run and a confirmation. */
export function RecoverFolder({ snapshot, source, path }: Place) {
  const client = useQueryClient()
  const act = useAct()
  const [guard, dialog] = useGuard()
  const [status, report] = useState('')
  const [done, setDone] = useState<Tally & { stopped: boolean }>()
  const running = useRef<AbortController>(undefined)
  useEffect(() => () => running.current?.abort(), [])

  const run = async () => {
    running.current = new AbortController()
    const { signal } = running.current
    const progress = { signal, report }
    const folder = { id: snapshot.snapshot_id, source, path }
    setDone(undefined)
    try {
      const plan = await recoverMissing(folder, await listBelow(folder, progress), progress)
      if (signal.aborted) return
      if (plan.recovered.length === 0) return setDone({ ...plan, stopped: false })
      report('')
      const confirmed = await guard.confirm({
        title: `Recover ${secrets(plan.recovered.length)} in ${source.mount}${path}?`,
        action: 'Recover',
        look: 'primary',
        text: (
          <div className="stack-s">
            <p>
              These secrets are missing, deleted or destroyed in the live data. Recovery restores the values that they had on{' '}
              <Moment at={snapshot.taken_at ?? ''} />:
            </p>
            <Lines label="Secrets to recover" lines={plan.recovered} />
            <Rest tally={plan} />
          </div>
        ),
      })
      const made = await recoverMissing(folder, plan.recovered, progress, confirmed)
      setDone({ ...made, kept: plan.kept + made.kept, empty: plan.empty, failures: [...plan.failures, ...made.failures], stopped: signal.aborted })
    } catch (e) {
      if (!signal.aborted) throw e
    } finally {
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
      {done && (
        <div role="status">
          <Note kind={done.stopped || done.failures.length > 0 ? 'warn' : done.recovered.length > 0 ? 'good' : 'info'}>
            <p>
              {done.stopped && 'Stopped. '}
              {done.recovered.length > 0 ? `Recovered ${secrets(done.recovered.length)}.` : 'Nothing was recovered.'}{' '}
              <Link to="/secrets/$mount/list/$" params={{ mount: source.mount, _splat: path }}>
                Open the live folder
              </Link>
            </p>
            <Rest tally={done} />
          </Note>
        </div>
      )}
      {dialog}
    </div>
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
    </>
  )
}

const shownLines = 200

function Lines({ label, lines }: { label: string; lines: string[] }) {
  if (lines.length === 0) return null
  return (
    <ul className="path-list mono" aria-label={label} tabIndex={0}>
      {lines.slice(0, shownLines).map((line) => (
        <li key={line}>{line}</li>
      ))}
      {lines.length > shownLines && <li>and {(lines.length - shownLines).toLocaleString('en')} more</li>}
    </ul>
  )
}
