import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { read } from '../../api/client'
import { sealStatus, useMay, useNamespace } from '../../api/queries'
import { Note } from '../../kit'
import { When } from '../../kit/When'
import { auto } from './plans'

/** Warns if there is no recent off-site backup. A dev server keeps its data in memory, and needs none. */
export function BackupWarning() {
  const { data: seal } = useQuery(sealStatus)
  const applies = useNamespace() === '' && !!seal && seal.storage_type !== 'inmem'
  const enabled = useMay(applies ? `${auto}/summary` : '', 'read')
  const maySetUp = useMay(applies ? `${auto}/config/offsite` : '', 'update', 'sudo')
  const mayList = useMay(applies ? `${auto}/config` : '', 'list', 'sudo')
  const { data, isError } = useQuery({
    queryKey: ['snapshots', 'summary'],
    queryFn: async ({ signal }) => (await read(`${auto}/summary`, { signal })).data,
    enabled,
    refetchInterval: ({ state }) => (state.data?.healthy ? 60_000 : 5000),
  })
  if (enabled && isError) return <Note kind="warn">The off-site backup could not be checked.</Note>
  if (!enabled || !data || data.healthy) return null
  return (
    <section aria-label="Off-site backup">
      <Note kind="warn">
        <p>
          <b>{data.offsite ? 'The off-site backup needs attention.' : 'There is no off-site backup.'}</b>{' '}
          {data.offsite ? data.problem : 'If you lose this cluster’s disks, you lose all of its secrets.'}
        </p>
        {data.last_offsite_snapshot && (
          <p>
            Last good snapshot: <When at={data.last_offsite_snapshot} />.
          </p>
        )}
        <p>
          {!data.offsite && maySetUp ? (
            <Link to="/cluster/bucket">Set up a bucket</Link>
          ) : mayList ? (
            <Link to="/cluster/snapshots">Check the schedules</Link>
          ) : (
            'Tell an administrator.'
          )}
        </p>
      </Note>
    </section>
  )
}
