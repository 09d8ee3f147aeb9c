import { When } from '../../../kit/When'
import './health.css'
import { useQuery } from '@tanstack/react-query'
import { useMemo, useState } from 'react'
import { read } from '../../../api/client'
import type { HistoryReport } from '../../../api/generated'
import { Segments } from '../../../kit'
import { Loaded } from '../../../kit/parts'
import { useLinkedTab } from '../../../kit/useLinkedTab'
import { PanelCard } from './PanelCard'
import { incompleteNodes, panels, tail, times } from './panels'
import { Figures, MissingNodes, NodeStates } from './Summary'

const hour = { value: '1h', label: '1 hour', seconds: 3600 }
const periods = [{ value: '5m', label: '5 min', seconds: 300 }, { value: '15m', label: '15 min', seconds: 900 }, hour]
const views = [
  { value: 'charts', label: 'Charts' },
  { value: 'tables', label: 'Tables' },
]

/** The last hour of the whole cluster. */
export default function Health() {
  const history = useQuery({
    queryKey: ['metrics', 'history'],
    refetchInterval: 10_000,
    queryFn: async ({ signal }) => (await read('sys/metrics/history', { signal })).data,
  })
  return (
    <div className="stack health">
      <Loaded of={history}>{(data) => <Dashboard history={data} />}</Loaded>
    </div>
  )
}

function Dashboard({ history }: { history: HistoryReport }) {
  const [linkedPeriod, setPeriod] = useLinkedTab('period')
  const [view, setView] = useState('charts')
  const period = periods.find((p) => p.value === linkedPeriod) ?? hour
  const report = useMemo(() => tail(history, period.seconds), [history, period])
  const drawn = useMemo(() => ({ panels: panels(report), times: times(report) }), [report])
  const incomplete = incompleteNodes(report).map((node) => node.node_id)
  return (
    <>
      <div className="health-bar">
        <NodeStates nodes={report.nodes} />
        <div className="row">
          <Segments label="Period" value={period.value} options={periods} onChange={setPeriod} />
          <Segments label="View" value={view} options={views} onChange={setView} />
        </div>
      </div>
      <MissingNodes nodes={report.nodes} />
      <Figures report={report} period={period.label} />
      {incomplete.length > 0 && (
        <p className="small muted">
          <span className="health-swatch health-partial" /> Shaded periods are incomplete: they lack data from {incomplete.join(', ')}.
        </p>
      )}
      <div className="health-panels">
        {drawn.panels.map((panel) => (
          <PanelCard key={panel.title} panel={panel} times={drawn.times} asTable={view === 'tables'} />
        ))}
      </div>
      <p className="small muted">
        Data up to <When at={(drawn.times.at(-1) ?? report.start) * 1000} /> (local time). The history is lost if all nodes stop at once. Health checks and
        streams are not counted.
      </p>
    </>
  )
}
