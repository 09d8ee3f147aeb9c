import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { accessReview } from '../../api/access'
import type { Finding, Review as Report } from '../../api/generated'
import { useMay } from '../../api/queries'
import { Badge } from '../../kit'
import { Card, Loaded } from '../../kit/parts'
import { ReportRows } from '../../kit/ReportRows'
import { firstLimit, Omissions, RaiseLimit, Reload, Warnings } from '../../kit/report'
import { withTimes } from '../../kit/When'
import { HolderName } from './HolderName'

export const useMayReview = () => useMay('sys/access/review', 'read', 'sudo')

const total = (report: Report) => Object.values(report.counts).reduce((sum, count) => sum + count, 0)

/** Policies, roles and tokens that need attention. */
export function Review() {
  const [limit, setLimit] = useState(firstLimit)
  const report = useQuery(accessReview(limit))
  return (
    <Card title="Access review" actions={<Reload of={report} />}>
      <Loaded of={report}>
        {({ data, warnings }) => (
          <>
            <Warnings of={warnings} />
            {total(data) === 0 && <p className="muted">No findings.</p>}
            <ReportRows label="Findings" rows={data.findings} name={({ holder }) => <HolderName holder={holder} />} details={describeFinding} />
            {total(data) > data.findings.length && <RaiseLimit limit={limit} onChange={setLimit} />}
            <Omissions of={data.omissions} warnings={warnings} />
          </>
        )}
      </Loaded>
    </Card>
  )
}

const describeFinding = ({ code, message }: Finding) => (
  <p>
    <Badge kind={code === 'unused_policy' ? undefined : 'warn'}>{code.replaceAll('_', ' ')}</Badge> {withTimes(message)}
  </p>
)
