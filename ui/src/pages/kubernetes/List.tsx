import { Link } from '@tanstack/react-router'
import type { ReactNode } from 'react'
import type { Mount } from '../../api/queries'
import { Badge, Name, Table } from '../../kit'
import { When } from '../../kit/When'
import type { Consumer } from './consumers'
import { linkOf } from './link'
import { mayOmitWorkloads } from './uses'

const out = new Set(['ServerSealed', 'ServerUnreachable', 'DryRun'])

/** How a resource is, by the operator's word for it. */
const State = ({ of }: { of: string }) => <Badge kind={of === 'Valid' ? 'good' : out.has(of) ? 'warn' : 'bad'}>{of}</Badge>

const unfolded = 3

function Workloads({ of: resource }: { of: Consumer }) {
  const items = (resource.workloads ?? []).map(({ kind, name }) => <li key={`${kind}/${name}`}>{`${kind}/${name}`}</li>)
  const isPartial = mayOmitWorkloads(resource)
  if (items.length === 0) return <p className="muted small">{isPartial ? 'Workloads unknown' : 'No workloads'}</p>

  return (
    <div className="break small">
      <p className="muted">Used by:</p>
      <ul>{items.slice(0, unfolded)}</ul>
      {items.length > unfolded && (
        <details className="fold">
          <summary>{items.length - unfolded} more</summary>
          <ul>{items.slice(unfolded)}</ul>
        </details>
      )}
      {isPartial && <p className="muted">There may be others.</p>}
    </div>
  )
}

/** Resources of Kubernetes; `mounts` are the secrets engines here. Without, paths and workloads are left out: a secret's page already shows them. */
export function List({ label, rows, mounts, empty }: { label: string; rows: Consumer[]; mounts?: Record<string, Mount>; empty?: ReactNode }) {
  const paths = (c: Consumer) => (
    <ul className="stack-s">
      {c.paths.map((p) => {
        const link = linkOf(p, mounts)
        return (
          <li key={p}>
            {link ? (
              <Link className="break mono" {...link}>
                <Name>{p}</Name>
              </Link>
            ) : (
              <code className="break">
                <Name>{p}</Name>
              </code>
            )}
          </li>
        )
      })}
    </ul>
  )
  return (
    <Table
      label={label}
      rows={rows}
      empty={empty}
      id={(c) => [c.cluster, c.kind, c.namespace, c.name, c.reporter, c.reported].join('\n')}
      columns={[
        { head: 'Cluster', cell: (c) => <span className="break">{c.cluster}</span> },
        { head: 'Namespace', cell: (c) => <span className="break">{c.namespace}</span> },
        {
          head: 'Name',
          title: true,
          cell: (c) => (
            <>
              <span className="break">{c.name}</span>
              <br />
              <span className="muted small">
                {c.kind}
                {c.kind === 'VaultPushSecret' && ', writes it'}
              </span>
              {mounts && <Workloads of={c} />}
            </>
          ),
        },
        ...(mounts ? [{ head: 'Path', cell: paths }] : []),
        { head: 'State', cell: (c) => <State of={c.state} /> },
        { head: 'Version', cell: (c) => c.version || '—' },
        { head: 'Last synced', cell: (c) => (c.synced ? <When at={c.synced} /> : <span className="muted">never</span>) },
        { head: 'Reported by', cell: (c) => <span className="break small">{c.reporter}</span> },
      ]}
    />
  )
}
