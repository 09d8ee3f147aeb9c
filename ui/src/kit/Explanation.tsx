import { useQuery } from '@tanstack/react-query'
import { type AccessQuery, explainAccess, type Subject } from '../api/access'
import { useSession } from '../api/queries'
import { Badge } from '.'
import { Name } from './Name'
import { Loaded, Snippet } from './parts'
import { RuleList } from './RuleList'
import { Omissions, Warnings } from './report'

/** Why a request is allowed or denied: for a subject, or else for the session's token. */
export function Explanation({ query, subject }: { query: AccessQuery; subject?: Subject }) {
  const report = useQuery(explainAccess(query, subject))
  const state = useSession()
  const namespace = subject || state.kind === 'out' ? undefined : state.who.home // the response does not name a subject's namespace
  return (
    <Loaded of={report}>
      {({ data, warnings }) => (
        <div className="stack break">
          <Warnings of={warnings} />
          <p role="status">
            <Badge kind={data.allowed ? 'good' : 'warn'}>{data.allowed ? 'Allowed' : 'Denied'}</Badge> {data.capability}{' '}
            <code>
              <Name>{data.path}</Name>
            </code>
          </p>
          {[{ message: data.summary, rules: data.rules }, ...data.hints].map(({ message, rules = [] }) => (
            <div className="stack-s" key={message}>
              <p>{message}</p>
              <RuleList rules={rules} namespace={namespace} />
            </div>
          ))}
          {data.suggestion && <Snippet title="A rule that would allow this request" text={data.suggestion} />}
          <Omissions of={data.omissions} warnings={warnings} />
        </div>
      )}
    </Loaded>
  )
}
