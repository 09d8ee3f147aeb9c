import type { SysSealBackend } from '../../api/generated'
import type { SealStatus } from '../../api/queries'
import { Badge, Note, Table } from '../../kit'
import { When } from '../../kit/When'

const changes: Record<string, string> = { add: 'to be added', remove: 'to be removed', 'change-key': 'key to be changed' }

function Health({ seal }: { seal: SysSealBackend }) {
  return seal.healthy ? <Badge kind="good">healthy</Badge> : <Badge kind="bad">{seal.problem ?? 'unhealthy'}</Badge>
}

function Pending({ seal }: { seal: SysSealBackend }) {
  return seal.pending ? <Badge kind="warn">{changes[seal.pending] ?? seal.pending}</Badge> : null
}

/** The server's advice on failing seals and pending changes. */
export function SealWarnings({ status }: { status: SealStatus }) {
  if (!status.seals || status.restore || !status.warnings?.length) return null // Restoring shows the warnings during a restore
  return (
    <Note kind={status.seals.some((seal) => !seal.healthy) ? 'bad' : 'warn'}>
      {status.warnings.map((text) => (
        <p key={text}>{text}</p>
      ))}
    </Note>
  )
}

/** One line for each seal, for narrow places. */
export function SealList({ seals }: { seals: SysSealBackend[] }) {
  return (
    <ul className="steps" aria-label="Seals">
      {seals.map((seal) => (
        <li key={`${seal.name} ${seal.type}`} className="break">
          <Health seal={seal} /> {seal.name} {seal.name !== seal.type && <span className="muted">({seal.type})</span>} <Pending seal={seal} />
        </li>
      ))}
    </ul>
  )
}

export function SealTable({ seals }: { seals: SysSealBackend[] }) {
  return (
    <Table
      label="Health of each seal"
      rows={seals}
      id={(seal) => `${seal.name} ${seal.type}`}
      columns={[
        { head: 'Name', cell: (seal) => <span className="break">{seal.name}</span> },
        { head: 'Type', cell: (seal) => seal.type },
        { head: 'Health', cell: (seal) => <Health seal={seal} /> },
        { head: 'Failing since', cell: (seal) => <When at={seal.unhealthy_since ?? ''} /> },
        { head: 'Last check', cell: (seal) => <When at={seal.last_check ?? ''} /> },
        { head: 'Enrollment', cell: (seal) => (seal.pending ? <Pending seal={seal} /> : seal.enrolled ? 'enrolled' : 'not enrolled') },
      ]}
    />
  )
}
