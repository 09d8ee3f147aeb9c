import { useMay } from '../../api/queries'
import { PageHead } from '../../kit'
import { Tabs } from '../../kit/parts'
import { useLinkedTab } from '../../kit/useLinkedTab'
import { Snapshots } from '../snapshots/Snapshots'
import { About } from './About'
import { Browsers } from './Browsers'
import { Metrics } from './Metrics'
import { Nodes } from './Nodes'
import { Seal } from './Seal'

export const ClusterSnapshots = () => <Cluster first="snapshots" />

/** The servers themselves. */
export default function Cluster({ first }: { first?: string } = {}) {
  const [tab = first] = useLinkedTab()
  const mayNodes = useMay('sys/storage/raft/configuration', 'read')
  const maySnapshot = useMay('sys/storage/raft/snapshot', 'read')
  const mayPlan = useMay('sys/storage/raft/snapshot-auto/config', 'list', 'sudo')
  const mayBrowsers = useMay('sys/config/cors', 'read', 'sudo')
  const mayMetrics = useMay('sys/metrics', 'read')
  return (
    <div>
      <PageHead title="Cluster" about="Nodes, health, snapshots and the seal of this cluster." />
      <Tabs
        label="About the cluster"
        at={tab}
        tabs={[
          mayNodes && { id: 'nodes', label: 'Nodes', show: () => <Nodes /> },
          (maySnapshot || mayPlan) && { id: 'snapshots', label: 'Snapshots', show: () => <Snapshots mayTake={maySnapshot} mayPlan={mayPlan} /> },
          { id: 'seal', label: 'Seal', show: () => <Seal /> },
          mayMetrics && { id: 'metrics', label: 'Metrics', show: () => <Metrics /> },
          mayBrowsers && { id: 'browsers', label: 'Browsers', show: () => <Browsers /> },
          { id: 'about', label: 'Version', show: () => <About /> },
        ]}
      />
    </div>
  )
}
