import { Link } from '@tanstack/react-router'
import { Loading, Problem } from '../../kit'
import { Card } from '../../kit/parts'
import { When } from '../../kit/When'
import { at, type Kv, type Metadata } from '../secrets/kv'
import { lacksDevice } from './audit'
import { ReaderTable } from './ReaderTable'
import { useReaders, week } from './useReaders'
import './audit.css'

const listed = 5
/** Each request scans every node's log, so a longer search is left to the page of all readers. */
const rounds = 4

/** The day of a secret's last read and, for those who may search the audit log, its latest readers. */
export function LastReaders({ kv, path, meta, mayAudit }: { kv: Kv; path: string; meta: Metadata | undefined; mayAudit: boolean }) {
  const link = (
    <Link className="button small" to="/secrets/$mount/readers/$" params={{ mount: kv.mount, _splat: path }}>
      All readers
    </Link>
  )
  return (
    <Card title="Last readers" actions={mayAudit && link}>
      {meta && (
        <p>
          Last read: {meta.last_read ? <When at={meta.last_read} /> : 'none recorded'}.{' '}
          <span className="muted">The server records this day with a short delay.</span>
        </p>
      )}
      {mayAudit ? (
        <Search path={at.data(kv, path)} />
      ) : (
        <p className="muted small">
          To see who read this secret, you need <code>read</code> and <code>sudo</code> on <code>sys/internal/audit/search</code>.
        </p>
      )}
    </Card>
  )
}

function Search({ path }: { path: string }) {
  const { found, readers, isPartial } = useReaders(path, week, rounds)
  if (lacksDevice(found.error)) return <p className="muted">The readers are unknown, because there is no file audit device.</p>
  if (found.error) return <Problem error={found.error} retry={() => void found.refetch()} />
  if (!found.data) return <Loading what="Searching" />

  const searched = isPartial ? 'the part of the last week’s audit log that was searched' : 'the last week’s audit log'
  if (readers.length === 0) return <p className="muted">There are no reads in {searched}.</p>

  const latest = readers.slice(0, listed)
  return (
    <>
      <ReaderTable readers={latest} />
      <p className="muted small">
        Showing {latest.length} of {readers.length.toLocaleString('en')} in {searched}.
      </p>
    </>
  )
}
