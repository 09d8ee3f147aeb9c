import type { Change, DryRun, Effect, RuleChange } from '../../api/generated'
import { Badge, Name } from '../../kit'
import { ReportRows } from '../../kit/ReportRows'
import { Conditions } from '../access/Conditions'
import { HolderName } from '../access/HolderName'

/** The result of a dry run: changed rules, and who gains or loses which secrets. */
export function PolicyEffect({ report }: { report: DryRun }) {
  return (
    <>
      <h3>Changed rules</h3>
      {report.rules.length === 0 && <p className="muted">No rules are changed.</p>}
      <ReportRows
        label="Changed rules"
        rows={report.rules}
        name={(rule) => (
          <code>
            <Name>{rule.path}</Name>
          </code>
        )}
        details={describeRule}
      />
      <h3>Access to existing KV secrets</h3>
      {report.total === 0 && (
        <p className="muted">{report.incomplete ? 'The check did not finish.' : 'Nobody gains or loses access, within the limits of this report.'}</p>
      )}
      <ReportRows label="Changed access" rows={report.effects} name={(effect) => <HolderName holder={effect} />} details={describeEffect} />
    </>
  )
}

function describeRule(rule: RuleChange) {
  const before = rule.before.join(', ')
  const after = rule.after.join(', ')
  if (!before) return `Added: ${after}`
  if (!after) return `Removed: ${before}`
  return before === after ? `Constraints changed: ${after}` : `Changed from [${before}] to [${after}]`
}

function describeEffect(effect: Effect) {
  return (
    <>
      {mergeActions(effect.changes).map(describeChange)}
      <Conditions grant={effect} />
    </>
  )
}

const badgeKinds = { gains: 'good', loses: 'bad', restricted: 'warn', constraints: 'warn' } as const

function describeChange({ change, action, secrets, total }: Change) {
  const more = total - secrets.length
  return (
    <p key={`${change} ${action}`}>
      <Badge kind={badgeKinds[change]}>{change === 'constraints' ? 'constraints changed' : change}</Badge> {action}: <code>{secrets.join(', ')}</code>
      {more > 0 && ` and ${more.toLocaleString('en')} more`}
    </p>
  )
}

/** Joins the changes that differ only in their action. */
function mergeActions(changes: Change[]): Change[] {
  const merged = new Map<string, Change>()
  for (const change of changes) {
    const key = JSON.stringify([change.change, change.total, change.secrets])
    const earlier = merged.get(key)
    merged.set(key, earlier ? { ...earlier, action: `${earlier.action}, ${change.action}` } : change)
  }
  return [...merged.values()]
}
