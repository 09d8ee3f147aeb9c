import type { HistoryNodeReport, HistoryReport } from '../../../api/generated'
import { timeOfDay } from '../../../kit/When'

/** One value for each interval. Null is a gap. */
export type Values = (number | null)[]

export interface Line {
  label: string
  values: Values
  /** The name of a CSS variable in health.css. */
  color: string
  filled?: boolean
}

export interface Panel {
  title: string
  unit: string
  lines: Line[]
  format: (value: number) => string
  /** The values are whole numbers, and so are the ticks of the axis. */
  whole?: boolean
  /** The values can be added up over time. */
  additive?: boolean
  /** The intervals for which only some nodes have data. */
  partial?: boolean[]
  /** What to say if there is no value at all. */
  empty: string
}

const present = (values: Values) => values.filter((v) => v !== null)
export const sum = (values: Values) => (present(values).length > 0 ? present(values).reduce((a, b) => a + b) : null)
export const max = (values: Values) => (present(values).length > 0 ? Math.max(...present(values)) : null)
/** The value of the newest interval. An older one must not pass for the current value. */
export const latest = (values: Values) => values.at(-1) ?? null

export const formatCount = (n: number) => n.toLocaleString('en')
export const formatDecimal = (n: number) => n.toLocaleString('en', { maximumFractionDigits: n < 1 ? 3 : n < 100 ? 1 : 0 })
export const formatValue = (value: number | null | undefined, format: Panel['format']) => (value === null || value === undefined ? '—' : format(value))
export const formatTime = (unix: number) => timeOfDay(unix * 1000)

/** The end of each interval, in Unix seconds. */
export const times = (report: HistoryReport) => report.requests.map((_, i) => report.start + i * report.interval)

export const perSecond = (report: HistoryReport, counts: Values) => counts.map((n) => (n === null ? null : n / report.interval))

/** The last `seconds` of the report. */
export function tail(report: HistoryReport, seconds: number): HistoryReport {
  const skip = Math.max(0, report.requests.length - seconds / report.interval)
  const cut = (values: Values) => values.slice(skip)
  return {
    start: report.start + skip * report.interval,
    interval: report.interval,
    requests: cut(report.requests),
    denied: cut(report.denied),
    client_errors: cut(report.client_errors),
    server_errors: cut(report.server_errors),
    latency_p50: cut(report.latency_p50),
    latency_p99: cut(report.latency_p99),
    leases: cut(report.leases),
    tokens: cut(report.tokens),
    nodes: report.nodes.map((node) => ({ ...node, requests: cut(node.requests), lag: cut(node.lag) })),
  }
}

const lacks = (report: HistoryReport, node: HistoryNodeReport, i: number) => report.requests[i] !== null && node.requests[i] === null

/** The nodes that have no data for an interval for which others do. */
export const incompleteNodes = (report: HistoryReport) => report.nodes.filter((node) => node.requests.some((_, i) => lacks(report, node, i)))

const nodeColors = ['blue', 'orange', 'purple', 'green', 'pink', 'yellow']

/** A line for each node. A node has the same color in all charts. */
const nodeLines = (report: HistoryReport, values: (node: HistoryNodeReport) => Values): Line[] =>
  report.nodes.map((node, i) => ({ label: node.node_id, values: values(node), color: `--chart-${nodeColors[i % nodeColors.length]}` }))

function requestPanels(report: HistoryReport): Panel[] {
  const partial = report.requests.map((_, i) => report.nodes.some((node) => lacks(report, node, i)))
  const empty = 'No data yet. The first data point appears within 15 seconds.'
  const byNode = report.nodes.length > 1 ? nodeLines(report, (node) => perSecond(report, node.requests)) : []
  const total = { label: 'Total', values: perSecond(report, report.requests), color: '--chart-teal', filled: true }
  const latency = [
    { label: 'p99', values: report.latency_p99, color: '--chart-purple' },
    { label: 'p50', values: report.latency_p50, color: '--chart-teal', filled: true },
  ]
  const errors = [
    { label: 'Server (5xx)', values: report.server_errors, color: '--chart-red', filled: true },
    { label: 'Denied (403)', values: report.denied, color: '--chart-yellow' },
    { label: 'Other 4xx', values: report.client_errors, color: '--chart-blue' },
  ]
  return [
    { title: 'Request rate', unit: 'per second', lines: [total, ...byNode], format: formatDecimal, partial, empty },
    { title: 'Latency', unit: 'milliseconds', lines: latency, format: formatDecimal, partial, empty: 'No requests in this period.' },
    { title: 'Errors', unit: `per ${report.interval} seconds`, lines: errors, format: formatCount, whole: true, additive: true, partial, empty },
  ]
}

export function panels(report: HistoryReport): Panel[] {
  const empty = 'No data from an active node in this period.'
  const leases = [
    { label: 'All leases', values: report.leases, color: '--chart-teal', filled: true },
    { label: 'Token leases', values: report.tokens, color: '--chart-purple' },
  ]
  // The active node has a line only if it was a standby earlier.
  const lag = nodeLines(report, (node) => node.lag).filter((line, i) => report.nodes[i]?.state !== 'active' || max(line.values) !== null)
  return [
    ...requestPanels(report),
    { title: 'Leases', unit: 'count', lines: leases, format: formatCount, whole: true, empty },
    {
      title: 'Replication lag',
      unit: 'Raft entries behind',
      lines: lag,
      format: formatCount,
      whole: true,
      empty: report.nodes.length > 1 ? empty : 'This cluster has no standby nodes.',
    },
  ]
}
