import { useQueries, useQuery } from '@tanstack/react-query'
import { accessReview } from '../../api/access'
import { now } from '../../api/clock'
import { explain } from '../../api/errors'
import { mounts } from '../../api/queries'
import { counted } from '../../kit'
import { ending } from '../../kit/When'
import { useMayReview } from '../access/Review'
import { overviewLink } from '../engines/records'
import { expiringPreview } from '../pki/expiry'
import { describeCounts, reasonLabel, staleSecrets, useMayListStale } from '../stale/stale'
import { LinkList, type LinkRow } from './LinkList'

/** Each engine costs a scan of up to 1,000 certificates. */
const maxPkiEngines = 5

const failure = (error: unknown) => `The check failed. ${explain(error).what}`

/** One row for each report that found something or could not finish. */
export function Attention() {
  const review = useQuery({ ...accessReview(1), enabled: useMayReview() })
  const stale = useQuery({ ...staleSecrets({}, 1), enabled: useMayListStale() })
  const findings = Object.entries(review.data?.data.counts ?? {}).map(([code, n]) => counted(n, reasonLabel(code)).replace(/ys$/, 'ies'))
  const rows: LinkRow[] = [
    {
      icon: 'shield',
      title: 'Access review',
      detail: review.error ? failure(review.error) : findings.join(', ') || review.data?.warnings?.[0],
      link: { to: '/policies', search: { tab: 'review' } },
    },
    {
      icon: 'key',
      title: 'Stale secrets',
      detail: stale.error ? failure(stale.error) : describeCounts(stale.data?.data.counts ?? {}),
      link: { to: '/secrets/stale' },
    },
    ...useExpiringCertificates(),
  ]
  return <LinkList title="Needs attention" rows={rows.filter((row) => row.detail)} look="card" />
}

function useExpiringCertificates(): LinkRow[] {
  const mounted = useQuery(mounts).data?.secret ?? {}
  const engines = Object.keys(mounted).filter((mount) => mounted[mount]?.type === 'pki')
  const rows = useQueries({ queries: engines.slice(0, maxPkiEngines).map(expiringPreview) }).map(({ data, error }, i): LinkRow => {
    const found = ['issuer', 'certificate'].flatMap((kind) => data?.rows.filter((row) => row.kind === kind) ?? [])
    const first = found
      .slice(0, 3)
      .map(({ kind, name, expires }) => `${kind === 'issuer' ? 'the issuer ' : ''}${name} ${ending(0, Date.parse(expires), now()).text}`)
    const expiring = found.length > 0 ? `${first.join(', ').replace(/^the /, 'The ')}${found.length > 3 ? `, and ${found.length - 3} more soon` : ''}.` : ''
    const detail = error ? failure(error) : `${expiring}${data?.complete === false ? ' Not all were checked.' : ''}`
    return { icon: 'clock', title: `Certificates in ${engines[i]}`, detail, link: overviewLink(engines[i] ?? '') }
  })
  const skipped = engines.length - rows.length
  return skipped > 0
    ? [...rows, { icon: 'clock', title: counted(skipped, 'more PKI engine'), detail: 'Not checked for expiring certificates.', link: { to: '/secrets' } }]
    : rows
}
