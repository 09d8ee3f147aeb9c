import { lazy, Suspense } from 'react'
import { useMay } from '../../api/queries'
import { Loading, PageHead } from '../../kit'
import { Tabs } from '../../kit/parts'
import { useLinkedTab } from '../../kit/useLinkedTab'
import { Snapshots } from '../snapshots/Snapshots'
import { About } from './About'
import { Browsers } from './Browsers'
import { Metrics } from './Metrics'
import { Nodes } from './Nodes'
import { Seal } from './Seal'

const LazyHealth = lazy(() => import('./health/Health')) // with the chart library

const Health = () => (
  <Suspense fallback={<Loading />}>
    <LazyHealth />
  </Suspense>
)

export const ClusterSnapshots = () => <Cluster first="snapshots" />

/** The servers themselves. */
export default function Cluster({ first }: { first?: string } = {}) {
  const [tab = first] = useLinkedTab()
  const mayNodes = useMay('sys/storage/raft/configuration', 'read')
  const maySnapshot = useMay('sys/storage/raft/snapshot', 'read')
  const mayPlan = useMay('sys/storage/raft/snapshot-auto/config', 'list', 'sudo')
  const mayBrowsers = useMay('sys/config/cors', 'read', 'sudo')
  const mayMetrics = useMay('sys/metrics', 'read')
  const mayHistory = useMay('sys/metrics/history', 'read')
  return (
    <div>
      <PageHead title="Cluster" about="Nodes, health, snapshots and the seal of this cluster." />
      <Tabs
        label="About the cluster"
        at={tab}
        tabs={[
          mayHistory && { id: 'health', label: 'Health', show: () => <Health /> },
          mayNodes && { id: 'nodes', label: 'Nodes', show: () => <Nodes /> },
          (maySnapshot || mayPlan) && { id: 'snapshots', label: 'Snapshots', show: () => <Snapshots mayTake={maySnapshot} mayPlan={mayPlan} /> },
          { id: 'seal', label: 'Seal', show: () => <Seal /> },
          mayMetrics && { id: 'metrics', label: 'Metrics', show: () => <Metrics mayHistory={mayHistory} /> },
          mayBrowsers && { id: 'browsers', label: 'CORS', show: () => <Browsers /> },
          { id: 'about', label: 'Version', show: () => <About /> },
        ]}
      />
    </div>
  )
}
