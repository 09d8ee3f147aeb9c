import { useQuery } from '@tanstack/react-query'
import { now } from '../../api/clock'
import { Badge, type Column, counted, Name, Note, Table } from '../../kit'
import { Card, Loaded } from '../../kit/parts'
import { at, type Kv } from '../secrets/kv'
import { type Consumers, type CurrentVersion, consumersOf } from './consumers'
import { List } from './List'
import { MissingReports } from './MissingReports'
import { hasManyClusters, type Use, usesOf } from './uses'

const badges = { current: 'good', behind: 'bad', waiting: 'warn', unknown: undefined } as const

/** Which workloads in Kubernetes use one secret, and which version they have. */
export function ReadBy({ kv, path, isAllowed }: { kv: Kv; path: string; isAllowed: boolean }) {
  const query = useQuery({ ...consumersOf(kv, path), enabled: isAllowed })
  if (!isAllowed) {
    return (
      <Note>
        To see the Kubernetes workloads that use this secret, you need <code>{kv.v2 ? 'read' : 'update'}</code> on{' '}
        <code className="break">
          <Name>{at.metadata(kv, path)}</Name>
        </code>
        .
      </Note>
    )
  }
  return <Loaded of={query}>{(report) => <Report of={report} current={report.current} />}</Loaded>
}

function Report({ of: report, current }: { of: Consumers; current: CurrentVersion }) {
  const { resources, total } = report
  const uses = usesOf(resources, current, now())

  const cluster: Column<Use> = { head: 'Cluster', cell: (use) => <span className="break">{use.cluster}</span> }
  const columns: Column<Use>[] = [
    { head: 'Name', cell: (use) => <span className="break">{use.name}</span> },
    ...(hasManyClusters(uses) ? [cluster] : []),
    { head: 'Status', cell: (use) => <Badge kind={badges[use.status]}>{use.status}</Badge> },
    { head: 'Details', cell: (use) => <span className="break">{use.message}</span> },
  ]

  return (
    <>
      <MissingReports of={report} />
      {resources.length < total && (
        <Note kind="warn">
          Only the first {resources.length} of {counted(total, 'resource')} are shown. Run <code>vault kv uses</code> to see more.
        </Note>
      )}
      <Card title="Kubernetes workloads" flush>
        {uses.length > 0 && <Table label="Workloads" rows={uses} id={(use) => JSON.stringify(use)} columns={columns} />}
        <div className="card-body">
          {uses.length === 0 && (
            <p>
              No operator reports a use of this secret. An operator reports only if its chart sets <code>recommended</code> or <code>reportAs</code>.
            </p>
          )}
          <p className="muted small">
            This list comes from the operators’ reports, which the server cannot verify. It omits pods that use the injector or the CSI driver, and applications
            that read the secret themselves.
          </p>
          {resources.length > 0 && (
            <details className="fold">
              <summary>Sync state of {counted(resources.length, 'resource')}</summary>
              <List label="Resources" rows={resources} />
            </details>
          )}
        </div>
      </Card>
    </>
  )
}
