import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { useState } from 'react'
import { Badge, capital } from '../../kit'
import { Card, Loaded } from '../../kit/parts'
import { ReportRows } from '../../kit/ReportRows'
import { RaiseLimit, Reload, Warnings } from '../../kit/report'
import { mostUrgentFirst, type StaleFilter, type StaleSecret, staleSecrets } from './stale'

/** Secrets that are due or unused. With `top`, it shows only that many, and links to the rest. */
export function StaleSecrets({ title, filter = {}, top }: { title: string; filter?: StaleFilter; top?: number }) {
  const [limit, setLimit] = useState(1000)
  const report = useQuery(staleSecrets(filter, limit))
  return (
    <Card title={title} actions={<Reload of={report} />}>
      <Loaded of={report}>
        {({ data, warnings }) => (
          <>
            <p className="muted">{describeCounts(data.counts) || `None found (${data.checked.toLocaleString('en')} checked).`}</p>
            <ReportRows label="Stale secrets" rows={mostUrgentFirst(data.secrets).slice(0, top)} name={secretLink} details={describeFinding} />
            {top === undefined ? <Warnings of={warnings} /> : data.checked > 0 && <p className="muted">{warnings?.join(' ')}</p>}
            {top !== undefined && (
              <p>
                <Link to="/secrets/stale">{data.total > 0 ? 'See all results' : 'Change the thresholds'}</Link>
              </p>
            )}
            {top === undefined && data.truncated && (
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

const reasonLabel = (reason: string) => reason.replaceAll('_', ' ')

const describeCounts = (counts: Record<string, number>) =>
  Object.entries(counts)
    .map(([reason, count]) => `${capital(reasonLabel(reason))}: ${count.toLocaleString('en')}`)
    .join(' · ')

// The Data tab would read the secret, and so remove an unread one from this list.
const secretLink = ({ mount, name, path }: StaleSecret) => (
  <Link to="/secrets/$mount/show/$" params={{ mount, _splat: name }} search={{ tab: 'metadata' }}>
    {path}
  </Link>
)

const describeFinding = ({ reason, date, message }: StaleSecret) => (
  <p>
    <Badge kind={reason.endsWith('expired') ? 'bad' : 'warn'}>{reasonLabel(reason)}</Badge> {message.includes(date) ? message : `${date}: ${message}`}
  </p>
)
