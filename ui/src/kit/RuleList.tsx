import type { Rule } from '../api/generated'
import { Name } from './Name'
import { policyLink, RecordLink } from './RecordLink'

/** Policy rules with their sources. `namespace` is that of their policies, if known. */
export function RuleList({ rules, namespace }: { rules: Rule[]; namespace: string | undefined }) {
  if (rules.length === 0) return null
  return (
    <ul className="stack-s break">
      {rules.map(({ path, capabilities, policy, line }) => (
        <li key={`${policy} ${line} ${path}`}>
          <code>
            <Name>{path}</Name>
          </code>{' '}
          [{capabilities.join(', ')}]
          {policy && (
            <div className="small muted">
              in{' '}
              <RecordLink path={`sys/policies/acl/${policy}`} namespace={namespace} link={policyLink(policy)}>
                {policy}
              </RecordLink>
              {!!line && `, line ${line}`}
            </div>
          )}
        </li>
      ))}
    </ul>
  )
}
