import { useQueries, useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { mounts } from '../../api/queries'
import { Card } from '../../kit/parts'
import { overviewLink } from '../engines/records'
import { ExpiringTable } from '../pki/ExpiringTable'
import { bySoonest, expiringPreview } from '../pki/expiry'

/** The most PKI engines that the start page checks, and the most rows that it shows. */
const maxEngines = 5
const maxRows = 5

/** The issuers and certificates that expire first, in the PKI engines that the token can see. */
export function ExpiringSoon() {
  const secret = useQuery(mounts).data?.secret ?? {}
  const engines = Object.keys(secret).filter((mount) => secret[mount]?.type === 'pki')
  const found = useQueries({ queries: engines.slice(0, maxEngines).map(expiringPreview) })
  const rows = found.flatMap(({ data }) => data?.rows ?? []).sort(bySoonest)
  if (rows.length === 0) return null
  const hidden = rows.slice(maxRows)
  const incomplete = engines.filter((mount, i) => !found[i]?.data?.complete || hidden.some((row) => row.mount === mount))
  return (
    <Card title="Certificates that expire soon" flush>
      <ExpiringTable rows={rows.slice(0, maxRows)} showEngine />
      {incomplete.length > 0 && (
        <div className="card-body">
          <p className="row muted">
            This list may be incomplete. See
            {incomplete.map((mount) => (
              <Link key={mount} className="break" {...overviewLink(mount)}>
                {mount}
              </Link>
            ))}
          </p>
        </div>
      )}
    </Card>
  )
}
