import { useQuery, useQueryClient } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { useState } from 'react'
import { remove, write } from '../../api/client'
import { useMay } from '../../api/queries'
import { Badge, Button, Confirm, Empty, Icon, Name, Note, Problem } from '../../kit'
import { Card, Facts, Loaded, seconds } from '../../kit/parts'
import { useAct } from '../../kit/useAct'
import { When } from '../../kit/When'
import { useMaySeeSnapshot } from '../recover/snapshot'
import { LocalForm } from './LocalForm'
import { auto, inBucket, locationOf, type Schedule, type Status, schedules } from './plans'

function useChanged() {
  const client = useQueryClient()
  return () => client.invalidateQueries({ queryKey: ['snapshots'] })
}

/** All schedules, each with its status. */
export function Schedules() {
  const found = useQuery(schedules)
  const [adding, add] = useState(false)
  const mayAdd = useMay(`${auto}/config/offsite`, 'update', 'sudo')
  const changed = useChanged()
  return (
    <Loaded of={found}>
      {(all) => (
        <Card
          title="Schedules"
          flush
          actions={
            mayAdd && (
              <>
                <Link className={all.some((s) => inBucket(s.plan)) ? 'button small' : 'button small primary'} to="/cluster/bucket" data-create>
                  <Icon name="plus" />
                  Set up a bucket
                </Link>
                <Button small icon="plus" onPress={() => add(true)}>
                  Add a local schedule
                </Button>
              </>
            )
          }
        >
          {all.length === 0 && (
            <Empty icon="camera" title="No scheduled snapshots">
              <p>Snapshots in a bucket survive the loss of the cluster. A local schedule writes snapshots to a directory on the active node.</p>
            </Empty>
          )}
          {all.map((s) => (
            <One key={s.name} {...s} />
          ))}
          {adding && <LocalForm name="" onClose={() => add(false)} onDone={changed} />}
        </Card>
      )}
    </Loaded>
  )
}

const isSet = (time: string) => !!time && !time.startsWith('0001')

function Health({ status }: { status?: Status }) {
  if (status?.paused) return <Badge kind="warn">paused</Badge>
  if (status?.consecutive_errors) return <Badge kind="bad">failed</Badge>
  if (!status) return <Badge>status unknown</Badge>
  if (status.overdue) return <Badge kind="bad">overdue</Badge>
  if (status.last_snapshot_error) return <Badge kind="warn">needs attention</Badge>
  return isSet(status.last_snapshot_end) ? <Badge kind="good">on schedule</Badge> : <Badge>no snapshot yet</Badge>
}

/** Takes a schedule's snapshot now. The server responds once it is stored and verified. */
function useRun(name: string) {
  const act = useAct()
  const changed = useChanged()
  const [url, setUrl] = useState<string>()

  async function start() {
    setUrl(undefined)
    await act.run(async () => setUrl((await write(`${auto}/run/${name}`)).data.url))
    await changed() // the status repeats the response's warning
  }
  return { ...act, url, start }
}

function One({ name, plan, status }: Schedule) {
  const [open, setOpen] = useState<'edit' | 'delete' | 'resume'>()
  const close = () => setOpen(undefined)
  const mayEdit = useMay(`${auto}/config/${name}`, 'update', 'sudo')
  const mayDelete = useMay(`${auto}/config/${name}`, 'delete', 'sudo')
  const mayResume = useMay(`${auto}/resume/${name}`, 'update', 'sudo')
  const mayRun = useMay(`${auto}/run/${name}`, 'update', 'sudo')
  const run = useRun(name)
  const mayBrowse = useMaySeeSnapshot()
  const changed = useChanged()
  return (
    <section className="card-body schedule" aria-label={`Schedule ${name}`}>
      <div className="spread">
        <div className="row">
          <h3 className="break">
            <Name>{name}</Name>
          </h3>
          <Health status={status} />
        </div>
        <div className="row">
          {status?.paused && mayResume && (
            <Button small onPress={() => setOpen('resume')}>
              Resume…
            </Button>
          )}
          {mayRun && (
            <Button small busy={run.busy} aria-label={`Run now: ${name}`} onPress={() => void run.start()}>
              Run now
            </Button>
          )}
          {mayBrowse && (
            <Link className="button small" to="/recover" search={{ schedule: name }} aria-label={`Snapshots of ${name}`}>
              Snapshots
            </Link>
          )}
          {mayEdit &&
            (inBucket(plan) ? (
              <Link className="button small" to="/cluster/bucket/$name" params={{ name }} aria-label={`Edit ${name}`}>
                Edit
              </Link>
            ) : (
              <Button small aria-label={`Edit ${name}`} onPress={() => setOpen('edit')}>
                Edit
              </Button>
            ))}
          {mayDelete && <Button small look="quiet" icon="trash" aria-label={`Delete ${name}`} onPress={() => setOpen('delete')} />}
        </div>
      </div>
      {run.problem !== undefined && <Problem error={run.problem} />}
      {run.url && (
        <Note kind="good">
          Stored and verified <code className="break">{run.url}</code>
        </Note>
      )}
      {status?.last_snapshot_error && !String(run.problem).includes(status.last_snapshot_error) && <Note kind="warn">{status.last_snapshot_error}</Note>}
      <Facts
        of={[
          [inBucket(plan) ? 'Bucket' : 'Directory', <code className="break">{locationOf(plan)}</code>],
          ['Runs', `every ${seconds(plan.interval)}${plan.on_change > 0 ? `, and ${seconds(plan.on_change)} after a change` : ''}`],
          ['Keeps', retention(plan)],
          ['Last good snapshot', status && (isSet(status.last_snapshot_end) ? <When at={status.last_snapshot_start} /> : 'none yet')],
          ['Behind by', status && (status.behind_seconds > 0 ? seconds(Math.ceil(status.behind_seconds), 2) : 'nothing')],
          ['Next snapshot due', status && isSet(status.next_snapshot_start) && <When at={status.next_snapshot_start} />],
        ]}
      />
      {open === 'edit' && <LocalForm name={name} plan={plan} onClose={close} onDone={changed} />}
      {open === 'delete' && (
        <Confirm
          title={`Delete the schedule ${name}?`}
          action="Delete"
          onClose={close}
          run={(confirmed) => remove(`${auto}/config/${name}`, confirmed).then(changed)}
        >
          The schedule stops taking snapshots. Existing snapshots are kept.
        </Confirm>
      )}
      {open === 'resume' && (
        <Confirm title={`Resume the schedule ${name}?`} action="Resume" onClose={close} run={() => write(`${auto}/resume/${name}`).then(changed)}>
          Another cluster has snapshots in this location. If both use it, a restore cannot choose between them by itself. To avoid that, cancel and give this
          schedule another prefix or directory.
        </Confirm>
      )}
    </section>
  )
}

function retention(plan: Schedule['plan']) {
  const periods = { hourly: plan.retain_hourly, daily: plan.retain_daily, weekly: plan.retain_weekly }
  return [
    `the newest ${plan.retain}`,
    ...(plan.retain_recent > 0 ? [`all from the last ${seconds(plan.retain_recent)}`] : []),
    ...Object.entries(periods).flatMap(([period, count]) => (count > 0 ? [`${count} ${period}`] : [])),
  ].join(', ')
}
