import { infiniteQueryOptions, queryOptions } from '@tanstack/react-query'
import { readIn } from '../../api/client'
import { now } from '../../api/clock'
import { isForbidden } from '../../api/errors'
import { engineKey } from '../engines/records'
import { type Issuer, listIssuers, unlessMissing } from './pki'

// The server lists certificates by serial number, so only a scan finds those that expire first. Every scan here is bounded.

/** How many days ahead count as soon. Replacing an issuer takes longer than replacing a certificate. */
export const horizon = { issuer: 90, certificate: 30 }
/** The server's limit for one request. */
export const batchSize = 1000
const staleTime = 5 * 60_000

export interface Expiring {
  mount: string
  kind: keyof typeof horizon
  /** Its page, below the mount. */
  page: string
  name: string
  serial: string
  expires: string
}

const daysLeft = (time: string) => (Date.parse(time) - now()) / 86_400_000
export const bySoonest = (a: Expiring, b: Expiring) => Date.parse(a.expires) - Date.parse(b.expires)

/** Returns `certificates` plus the issuers that expire soon. An expired issuer is included only if it is the default issuer. */
export function withIssuers(mount: string, issuers: Issuer[], certificates: Expiring[]): Expiring[] {
  const soon = issuers
    .filter((i) => daysLeft(i.not_after) < horizon.issuer && (i.is_default || daysLeft(i.not_after) > 0))
    .map((i): Expiring => ({ mount, kind: 'issuer', page: `issuers/${i.id}`, name: i.label, serial: i.serial_number, expires: i.not_after }))
  // The list of certificates includes the roots.
  return [...soon, ...certificates.filter((c) => !issuers.some((i) => i.serial_number === c.serial))].sort(bySoonest)
}

/** Checks the certificates that follow the serial number `after`. `next` continues the scan, if more may follow. */
async function scanBatch(mount: string, after: string, signal: AbortSignal) {
  const query = { list: true, limit: batchSize, after: after || undefined }
  const data = (await unlessMissing(readIn('pki', mount, 'certs/detailed', { signal, query })))?.data
  const rows = Object.entries(data?.key_info ?? {})
    .filter(([, c]) => !c.revocation_time && daysLeft(c.not_after) > 0 && daysLeft(c.not_after) < horizon.certificate)
    .map(([serial, c]): Expiring => ({ mount, kind: 'certificate', page: `certs/${serial}`, name: c.common_name || serial, serial, expires: c.not_after }))
  const checked = data?.keys.length ?? 0
  return { rows, checked, next: checked === batchSize ? data?.keys.at(-1) : undefined }
}

/** A scan that the user continues. It does not refetch on focus, because that would repeat every batch. */
export const expiryScan = (mount: string) =>
  infiniteQueryOptions({
    queryKey: [...engineKey(mount), 'certs', 'scan'],
    staleTime,
    refetchOnWindowFocus: false,
    queryFn: ({ signal, pageParam }) => scanBatch(mount, pageParam, signal),
    initialPageParam: '',
    getNextPageParam: (last) => last.next,
  })

/** The issuers and the first batch of certificates. Empty for a token that may not list certificates: renewing is not its job. */
export const expiringPreview = (mount: string) =>
  queryOptions({
    queryKey: [...engineKey(mount), 'certs', 'preview'],
    staleTime,
    queryFn: async ({ signal }) => {
      try {
        const [batch, issuers] = await Promise.all([scanBatch(mount, '', signal), listIssuers(mount, signal)])
        return { rows: withIssuers(mount, issuers, batch.rows), complete: !batch.next }
      } catch (e) {
        if (isForbidden(e)) return { rows: [], complete: true }
        throw e
      }
    },
  })
