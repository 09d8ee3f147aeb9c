import '../secrets/secrets.css'
import { useQuery } from '@tanstack/react-query'
import { type ReactNode, useState } from 'react'
import { allows, capabilities } from '../../api/queries'
import { Badge, Button, Confirm, counted, Dialog, Name, Note, Problem, Table } from '../../kit'
import { bytes } from '../../kit/parts'
import { exactTime, When } from '../../kit/When'
import { at, type Data, same, secret } from '../secrets/kv'
import { Values } from '../secrets/Values'
import { describeChange, type Period, type StoredSnapshot } from './periods'
import { batchSize, type ScanTarget, useScan, useScanning } from './scan'
import { loadPath, useMayUnload } from './snapshot'

interface Props {
  target: ScanTarget
  loadButton: (snapshot: StoredSnapshot) => ReactNode
}

/** Shows in which snapshots a secret changed. */
export function History({ listed, ...props }: Props & { listed: StoredSnapshot[] }) {
  const scan = useScan(props.target, listed)
  return (
    <>
      <div className="card-body">
        <Controls scan={scan} target={props.target} />
        {scan.periods.some((p) => !p.error) && !scan.running && !scan.periods.some((p) => p.secret) && (
          <Note>
            {props.target.version
              ? 'None of the checked snapshots has this version.'
              : 'No secret was found at this path. Leave out data/, and end a folder’s path with a slash.'}
          </Note>
        )}
        {scan.error && <Problem error={scan.error} />}
      </div>
      {scan.done > 0 && <Periods {...props} periods={scan.periods} />}
      {scan.done > 0 && <h3 className="all-snapshots">All snapshots</h3>}
    </>
  )
}

function Controls({ scan, target: { kv, path, version } }: { scan: ReturnType<typeof useScan>; target: ScanTarget }) {
  const [asking, ask] = useState(false)
  const scanning = useScanning()
  const mayUnload = useMayUnload()
  const granted = useQuery(capabilities([at.data(kv, path)]))
  const mayRead = allows(granted.data?.[at.data(kv, path)], 'read', 'recover')
  const batch = scan.snapshots.slice(scan.done, scan.done + batchSize)
  const failed = scan.periods.filter((p) => p.error).length
  if (mayUnload === undefined || granted.isPending) return null
  if (!mayUnload || !mayRead) {
    return (
      <p className="muted">
        Finding changes requires “read” and “recover” at <code className="break">{at.data(kv, path)}</code>, and “delete” at{' '}
        <code className="break">{loadPath}/*</code>.
      </p>
    )
  }
  return (
    <div className="spread">
      <p role="status">
        {scan.done === 0 && !scan.running
          ? 'See which snapshots have a different value of '
          : `Checked ${scan.done - failed} of ${counted(scan.snapshots.length, 'snapshot')} for `}
        <code className="break">
          <Name>{kv.mount + path}</Name>
        </code>
        {kv.v2 && (version ? ` (version ${version})` : ' (its newest version in each)')}.
      </p>
      {scan.running ? (
        <Button busy={scan.stopping} onPress={scan.stop}>
          Stop
        </Button>
      ) : (
        batch.length > 0 && (
          <Button look="primary" icon="search" isDisabled={scanning} onPress={() => ask(true)}>
            {scan.done === 0 ? 'Find changes…' : 'Check older snapshots…'}
          </Button>
        )
      )}
      {asking && (
        <Confirm title={`Check ${counted(batch.length, 'snapshot')}?`} action="Check" look="primary" onClose={() => ask(false)} run={async () => scan.start()}>
          The server loads and unloads each snapshot, newest first, and reads {bytes(batch.reduce((sum, s) => sum + s.size, 0))} in total. Meanwhile, others may
          be unable to load a snapshot. Live data does not change, and you can stop at any time.
        </Confirm>
      )}
    </div>
  )
}

function Periods({ target: { kv, path }, periods, loadButton }: Props & { periods: Period[] }) {
  const live = useQuery(secret(kv, path))
  const [viewed, view] = useState<Period>()
  return (
    <>
      <Table
        label="Changes of the secret"
        rows={periods.map((period, i) => ({ ...period, change: describeChange(period, periods[i + 1]) }))}
        id={(p) => p.newest.url}
        columns={[
          { head: 'Snapshot', cell: (p) => <Span {...p} /> },
          { head: 'Secret', cell: (p) => <State {...p} live={live.error ? undefined : live.data?.data} /> },
          { head: 'Change', cell: (p) => <span className={p.change ? 'break' : 'break muted'}>{p.error ?? p.change ?? 'Earlier state unknown'}</span> },
          {
            head: 'Actions',
            hideHead: true,
            right: true,
            cell: (p) =>
              p.secret && (
                <>
                  {p.secret.data && (
                    <Button small look="quiet" aria-label={`View the secret of ${exactTime(p.oldest.created)}`} onPress={() => view(p)}>
                      View
                    </Button>
                  )}{' '}
                  {loadButton(p.newest) /* an older one may have versions that were destroyed on purpose */}
                </>
              ),
          },
        ]}
      />
      {viewed?.secret?.data && (
        <Dialog title={`The secret on ${exactTime(viewed.oldest.created)}`} onClose={() => view(undefined)}>
          <Values data={viewed.secret.data} name={path.split('/').at(-1) ?? path} />
        </Dialog>
      )}
    </>
  )
}

function Span({ oldest, newest, count }: Period) {
  return (
    <div>
      <When at={oldest.created} />
      {count > 1 && (
        <div className="muted small">
          Same in {count} snapshots, until <When at={newest.created} />
        </div>
      )}
      {!newest.own && (
        <div>
          <Badge kind="warn">another cluster or schedule, or before a restore</Badge>
        </div>
      )}
    </div>
  )
}

function State({ secret, error, live }: Period & { live?: Data | null }) {
  if (error) return <Badge kind="warn">not checked</Badge>
  if (!secret) return <span className="muted">Does not exist</span>
  return (
    <span>
      {secret.version > 0 ? `Version ${secret.version}` : counted(Object.keys(secret.data ?? {}).length, 'key')}{' '}
      {!secret.data && <Badge kind="bad">{secret.destroyed ? 'destroyed' : 'deleted'}</Badge>}
      {live && same(live, secret.data) && <Badge kind="accent">same as live</Badge>}
    </span>
  )
}
