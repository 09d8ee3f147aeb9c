import './PolicyList.css'
import { Link } from '@tanstack/react-router'
import { Name } from '../../kit'
import { FilteredTable } from '../lists/FilteredTable'
import { PolicyPaths } from './PolicyPaths'
import { UsageLimits, UsageStatus, UsageSummary, useUsage } from './UsedBy'

/** Each policy with its paths, and who uses it. */
export function PolicyList({ names }: { names: string[] }) {
  const usage = useUsage(names)

  return (
    <div className="stack">
      <UsageStatus usage={usage} />
      <div className="card policy-list">
        <FilteredTable
          label="Policies"
          one="policy"
          rows={names}
          id={(name) => name}
          minRowsToFilter={0}
          columns={[
            { head: 'Name', cell: (name) => <PolicyName name={name} /> },
            { head: 'Paths', cell: (name) => (name === 'root' ? <span className="muted">Full access</span> : <PolicyPaths name={name} />) },
            { head: 'Used by', cell: (name) => <UsageSummary policy={name} usage={usage} /> },
          ]}
        />
      </div>
      <UsageLimits usage={usage} />
    </div>
  )
}

function PolicyName({ name }: { name: string }) {
  if (name === 'root') return <strong>root</strong>

  return (
    <Link className="break" to="/policies/edit/$name" params={{ name }}>
      <Name>{name}</Name>
    </Link>
  )
}
