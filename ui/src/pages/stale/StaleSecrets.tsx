import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { useState } from 'react'
import { Badge, Name } from '../../kit'
import { Card, Loaded } from '../../kit/parts'
import { ReportRows } from '../../kit/ReportRows'
import { RaiseLimit, Reload, Warnings } from '../../kit/report'
import { withTimes } from '../../kit/When'
import { describeCounts, mostUrgentFirst, reasonLabel, type StaleFilter, type StaleSecret, staleSecrets } from './stale'

/** Secrets that are due or unused. */
export function StaleSecrets({ filter }: { filter: StaleFilter }) {
  const [limit, setLimit] = useState(1000)
  const report = useQuery(staleSecrets(filter, limit))
  return (
    <Card title="Results" actions={<Reload of={report} />}>
      <Loaded of={report}>
        {({ data, warnings }) => (
          <>
            <p className="muted">{describeCounts(data.counts) || `None found (${data.checked.toLocaleString('en')} checked).`}</p>
            <ReportRows label="Stale secrets" rows={mostUrgentFirst(data.secrets)} name={secretLink} details={describeFinding} />
            <Warnings of={warnings?.map(withTimes) ?? null} />
            {data.truncated && (
              <>
                <p>
                  Only {data.secrets.length} of {data.total} results are shown.
                </p>
                <RaiseLimit limit={limit} onChange={setLimit} />
              </>
            )}
          </>
        )}
      </Loaded>
    </Card>
  )
}

// The Data tab would read the secret, and so remove an unread one from this list.
const secretLink = ({ mount, name, path }: StaleSecret) => (
  <Link to="/secrets/$mount/show/$" params={{ mount, _splat: name }} search={{ tab: 'metadata' }}>
    <Name>{path}</Name>
  </Link>
)

const describeFinding = ({ reason, date, message }: StaleSecret) => (
  <p>
    <Badge kind={reason.endsWith('expired') ? 'bad' : 'warn'}>{reasonLabel(reason)}</Badge>{' '}
    {withTimes(message.includes(date) ? message : `${date}: ${message}`)}
  </p>
)
