import { useState } from 'react'
import type { Grant } from '../../api/generated'
import { ReportRows } from '../../kit/ReportRows'
import { RuleList } from '../../kit/RuleList'
import { Conditions, conditionsOf } from './Conditions'
import { HolderName } from './HolderName'
import { holderId } from './principals'

const groupsOf = <T,>(items: T[], key: (item: T) => unknown) => [...Map.groupBy(items, (item) => JSON.stringify(key(item))).values()] as [T, ...T[]][]

/** Merges each holder's grants for several actions, and then groups the holders that have the same rules. */
function byRules(grants: Grant[]) {
  const merged = groupsOf(grants, (grant) => [holderId(grant), grant.via, conditionsOf(grant)]).map((same) => {
    const rules = same.flatMap((grant) => grant.rules)
    return { ...same[0], rules: groupsOf(rules, (rule) => rule).map(([rule]) => rule) }
  })
  return groupsOf(merged, (grant) => [grant.namespace, grant.rules, conditionsOf(grant)])
}

/** The holders and rules behind an access. They are rendered only while it is open, because each link checks a capability. */
export function GrantRules({ summary, label, grants }: { summary: string; label: string; grants: Grant[] }) {
  const [isOpen, setOpen] = useState(false)
  return (
    <details className="fold grant-rules" onToggle={(e) => setOpen(e.currentTarget.open)}>
      <summary>{summary}</summary>
      <ReportRows
        label={label}
        rows={isOpen ? byRules(grants) : []}
        name={(holders) => (
          <div className="stack-s">
            {holders.map((holder) => (
              <HolderName key={holderId(holder) + holder.via} holder={holder} />
            ))}
          </div>
        )}
        details={([grant]) => (
          <>
            <RuleList rules={grant.rules} namespace={grant.namespace ?? ''} />
            <Conditions grant={grant} />
          </>
        )}
      />
    </details>
  )
}
