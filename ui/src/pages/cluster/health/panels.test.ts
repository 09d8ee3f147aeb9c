import { expect, test } from 'vitest'
import type { HistoryReport } from '../../../api/generated'
import { incompleteNodes, latest, max, panels, sum, tail, times } from './panels'

const none = [null, null, null, null]
const report: HistoryReport = {
  start: 1000,
  interval: 10,
  requests: [null, 5, 30, 0],
  denied: [null, 1, 0, 0],
  client_errors: [null, 0, 2, 0],
  server_errors: [null, 0, 3, 0],
  latency_p50: [null, 1, 2, null],
  latency_p99: [null, 4, 8, null],
  leases: [null, 7, 7, 7],
  tokens: [null, 2, 2, 2],
  nodes: [
    { node_id: 'a', state: 'active', requests: [null, 5, 10, 0], lag: none },
    { node_id: 'b', state: 'standby', requests: [null, null, 20, 0], lag: [null, null, 4, 0] },
  ],
}
const panel = (title: string) => panels(report).find((p) => p.title === title)

test('a gap is not a zero', () => {
  expect(panel('Request rate')?.lines.map((line) => line.values)).toEqual([
    [null, 0.5, 3, 0],
    [null, 0.5, 1, 0],
    [null, null, 2, 0],
  ])
  expect([sum(none), max(none), latest(report.latency_p99), latest(report.requests)]).toEqual([null, null, null, 0])
})

test('an interval is partial if only some nodes have data', () => {
  expect(panel('Errors')?.partial).toEqual([false, true, false, false])
  expect(incompleteNodes(report).map((node) => node.node_id)).toEqual(['b'])
  expect(incompleteNodes(tail(report, 20))).toEqual([])
})

test('a shorter period keeps the newest intervals', () => {
  expect(times(tail(report, 20))).toEqual([1020, 1030])
  expect(tail(report, 20).nodes[1]?.lag).toEqual([4, 0])
  expect(tail(report, 3600)).toEqual(report)
})

test('only standbys have a lag, in the color of their request rate', () => {
  expect(panel('Replication lag')?.lines).toEqual([{ label: 'b', values: [null, null, 4, 0], color: panel('Request rate')?.lines[2]?.color }])
})
