import type { HistoryNodeReport, HistoryReport } from '../../../api/generated'
import { Badge, Note } from '../../../kit'
import { formatCount, formatDecimal, formatValue, latest, max, perSecond, sum } from './panels'

type State = HistoryNodeReport['state']

const states: Record<State, { label: string; kind?: 'good' | 'warn' | 'bad'; problem?: string }> = {
  active: { label: 'active', kind: 'good' },
  standby: { label: 'standby' },
  sealed: { label: 'sealed', kind: 'warn', problem: 'is sealed and serves no requests. Unseal it.' },
  unreachable: { label: 'unreachable', kind: 'bad', problem: 'is unreachable. Its lag is counted from the last Raft index that it reported.' },
}

export function NodeStates({ nodes }: { nodes: HistoryNodeReport[] }) {
  return (
    <ul className="health-nodes" aria-label="Node states">
      {nodes.map(({ node_id, state }) => (
        <li key={node_id}>
          {node_id} <Badge kind={states[state].kind}>{states[state].label}</Badge>
        </li>
      ))}
    </ul>
  )
}

export function MissingNodes({ nodes }: { nodes: HistoryNodeReport[] }) {
  const missing = nodes.filter((node) => states[node.state].problem)
  if (missing.length === 0) return null
  return (
    <Note kind="warn">
      {missing.map(({ node_id, state }) => (
        <p key={node_id}>
          <strong>{node_id}</strong> {states[state].problem}
        </p>
      ))}
    </Note>
  )
}

/** The current values. `period` names the time that the report covers. */
export function Figures({ report, period }: { report: HistoryReport; period: string }) {
  const serverErrors = sum(report.server_errors)
  const lag = max(report.nodes.map((node) => latest(node.lag)))
  const figures = [
    { name: 'Requests', value: latest(perSecond(report, report.requests)), format: formatDecimal, unit: 'per second' },
    { name: 'Latency, p99', value: latest(report.latency_p99), format: formatDecimal, unit: 'ms' },
    { name: 'Server errors', value: serverErrors, format: formatCount, unit: `in ${period}`, bad: !!serverErrors },
    { name: 'Leases', value: latest(report.leases), format: formatCount },
    { name: 'Replication lag', value: lag, format: formatCount, unit: lag === 1 ? 'entry' : 'entries' },
  ]
  return (
    <dl className="figures health-figures">
      {figures.map(({ name, value, format, unit, bad }) => (
        <div key={name} className={bad ? 'figure health-bad' : 'figure'}>
          <dt>{name}</dt>
          <dd>
            {formatValue(value, format)} {value !== null && unit && <small>{unit}</small>}
          </dd>
        </div>
      ))}
    </dl>
  )
}
