import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { type AccessQuery, whoHasAccess } from '../../api/access'
import type { Grant } from '../../api/generated'
import { Name, Note } from '../../kit'
import { Card, Loaded } from '../../kit/parts'
import { ReportRows } from '../../kit/ReportRows'
import { RuleList } from '../../kit/RuleList'
import { firstLimit, Omissions, RaiseLimit, Reload, Warnings } from '../../kit/report'
import { Conditions } from './Conditions'
import { HolderName } from './HolderName'

/** Everyone with access to a path. */
export function WhoHasAccess({ query }: { query: AccessQuery }) {
  const [limit, setLimit] = useState(firstLimit)
  const report = useQuery(whoHasAccess(query, limit))
  return (
    <Card title="Who has access" actions={<Reload of={report} />}>
      <Loaded of={report}>
        {({ data, warnings }) => (
          <>
            <p className="muted break" role="status">
              {data.total.toLocaleString('en')} {data.total === 1 ? 'result' : 'results'} for {data.capability} on{' '}
              <code>
                <Name>{data.path}</Name>
              </code>
            </p>
            {data.open && <Note>This path is accessible without a policy. The list shows only the access that policies grant.</Note>}
            <Warnings of={warnings} />
            <ReportRows
              label="Who has access"
              rows={data.grants}
              name={(grant) => <HolderName holder={grant} />}
              details={(grant) => <GrantRules grant={grant} />}
            />
            {data.total > data.grants.length && <RaiseLimit limit={limit} onChange={setLimit} />}
            <Omissions of={data.omissions} warnings={warnings} />
          </>
        )}
      </Loaded>
    </Card>
  )
}

function GrantRules({ grant }: { grant: Grant }) {
  return (
    <>
      <RuleList rules={grant.rules} namespace={grant.namespace ?? ''} />
      <Conditions grant={grant} />
    </>
  )
}
