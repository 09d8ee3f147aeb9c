import { Link } from '@tanstack/react-router'
import { useState } from 'react'
import { Button, counted, Empty, Loading, Name, Note, PageHead, Problem, Select } from '../../kit'
import { Reload } from '../../kit/report'
import { exactTime } from '../../kit/When'
import { at, useAddress } from '../secrets/kv'
import { OtherEngine } from '../secrets/OtherEngine'
import { lacksDevice, periods } from './audit'
import { Incomplete, LogStarts } from './Coverage'
import { NoLog } from './NoLog'
import { ReaderTable } from './ReaderTable'
import { exportPath } from './readSearch'
import { useReaders, week } from './useReaders'
import './audit.css'

/** Lists the readers of one secret from the audit log. */
export default function Readers() {
  const { kv, mount, path, error } = useAddress()
  const [period, setPeriod] = useState(week)
  if (error) return <Problem error={error} />
  if (kv === undefined) return <Loading />
  if (kv === null) return <OtherEngine mount={mount} />

  return (
    <div>
      <PageHead
        title="Who read this?"
        about={
          <Link className="mono break" to="/secrets/$mount/show/$" params={{ mount, _splat: path }}>
            <Name>{mount + path}</Name>
          </Link>
        }
      >
        <Select label="Period" hideLabel value={period} onChange={setPeriod} options={periods} />
        <Link className="button" to="/audit" search={{ exact: 'true', path: at.data(kv, path), period }}>
          Raw records
        </Link>
      </PageHead>
      <div className="stack">
        {kv.own && <Note>Each token has its own cubbyhole. Other tokens read their own secret at this path, not yours.</Note>}
        <Report path={at.data(kv, path)} period={period} />
      </div>
    </div>
  )
}

function Report({ path, period }: { path: string; period: string }) {
  const { found, results, readers, exports, gaps, isPartial } = useReaders(path, period)

  if (lacksDevice(found.error)) return <NoLog />
  const problem = found.error && <Problem error={found.error} retry={() => void found.refetch()} />
  const scope = found.data?.pages[0]
  if (!scope) return problem ?? <Loading what="Searching" />

  const device = results[0]?.device
  const total = readers.reduce((sum, reader) => sum + reader.reads.length, 0)

  return (
    <>
      {problem}
      <Incomplete reasons={gaps}>
        {found.hasNextPage && (
          <Button small busy={found.isFetchingNextPage} onPress={() => void found.fetchNextPage()}>
            Search further back
          </Button>
        )}
      </Incomplete>
      <LogStarts pages={results} />
      {exports.length > 0 && (
        <Note kind="warn">
          The log also has{' '}
          <Link to="/audit" search={{ exact: 'true', path: exportPath, period, namespace: undefined }}>
            {counted(exports.length, 'request')} to export all data
          </Link>
          . An export contains every secret.
        </Note>
      )}
      <div className="card">
        <div className="card-head readers-head small muted">
          <span role="status">
            Found {counted(total, 'read')} by {counted(readers.length, 'reader')} {scope.from ? `since ${exactTime(scope.from)}` : 'in the current log files'}.
            {isPartial && ' There may be more.'}
          </span>
          <Reload of={found} />
        </div>
        {readers.length > 0 ? (
          <ReaderTable readers={readers} />
        ) : (
          <Empty icon="list" title={isPartial ? 'No reads in the part that was searched' : 'No reads were recorded in this period'} />
        )}
      </div>
      <p className="small muted">
        {device && `Only the audit device ${device} was searched. `}
        Reads of copies are not included, such as an agent’s cache, a Kubernetes Secret or an earlier path.
        {scope.namespace !== '' && ' Only the root namespace can see exports, and who unwrapped a wrapped read.'}
      </p>
    </>
  )
}
