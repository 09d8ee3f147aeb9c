import { useInfiniteQuery, useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { Button, Loading, Problem } from '../../kit'
import { Card } from '../../kit/parts'
import { ExpiringTable } from './ExpiringTable'
import { batchSize, expiryScan, horizon, withIssuers } from './expiry'
import { issuers } from './pki'

/** The rows that show at first, and that "Show more" adds. */
const firstRows = 5
const moreRows = 50
/** The batches that one press of the button checks. */
const moreBatches = 10

const count = (n: number) => n.toLocaleString('en')

/** The issuers of a mount that expire soon, and its certificates if `scan` is set. It says how much it has checked. */
export function ExpiringCard({ mount, scan }: { mount: string; scan: boolean }) {
  const all = useQuery(issuers(mount)).data
  const found = useInfiniteQuery({ ...expiryScan(mount), enabled: scan })
  const [limit, setLimit] = useState(firstRows)
  const batches = found.data?.pages ?? []
  const certificates = batches.flatMap((batch) => batch.rows)
  const rows = withIssuers(mount, all ?? [], certificates)
  const checked = batches.reduce((sum, batch) => sum + batch.checked, 0)
  if (!all?.length || (!scan && rows.length === 0)) return null
  const checkMore = async () => {
    for (let i = 0; i < moreBatches; i++) {
      const { hasNextPage, isError } = await found.fetchNextPage()
      if (!hasNextPage || isError) return
    }
  }
  return (
    <Card title="Expires soon" flush>
      {rows.length > 0 && <ExpiringTable rows={rows.slice(0, limit)} />}
      <div className="card-body">
        {found.error && <Problem error={found.error} retry={() => void found.refetch()} />}
        {found.isLoading && <Loading what="Checking certificates" />}
        <div className="spread">
          <p className="muted">
            {rows.length === 0 ? 'None' : count(rows.length)} found. “Soon” means within {horizon.issuer} days for an issuer{' '}
            {scan && `, and ${horizon.certificate} days for a certificate`}.
            {found.hasNextPage && <strong> Only {count(checked)} certificates were checked, so others may expire sooner.</strong>}
          </p>
          <div className="row">
            {rows.length > limit && (
              <Button small onPress={() => setLimit(limit + moreRows)}>
                Show more
              </Button>
            )}
            {found.hasNextPage && (
              <Button small busy={found.isFetchingNextPage} onPress={() => void checkMore()}>
                Check up to {count(moreBatches * batchSize)} more
              </Button>
            )}
          </div>
        </div>
      </div>
    </Card>
  )
}
