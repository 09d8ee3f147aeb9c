import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { Activity, useRef } from 'react'
import { allows, capabilities, mounts } from '../../api/queries'
import { Empty, Loading, Name, Note, PageHead, Table } from '../../kit'
import { Card, Facts, Loaded } from '../../kit/parts'
import { When } from '../../kit/When'
import { at } from '../secrets/kv'
import { Choose } from './Choose'
import { Banner, Unload, WithSnapshot } from './Frame'
import { useScanning } from './scan'
import { type LoadedSnapshot, useWanted, wantedLink } from './snapshot'
import { type Source, sourcesOf } from './sources'

/** Loads a snapshot, or lists what can be recovered from the loaded one. */
export default function Recover() {
  const scanning = useScanning() // a scan loads each snapshot only briefly
  return <WithSnapshot>{(snapshot) => <Page snapshot={scanning ? null : snapshot} />}</WithSnapshot>
}

function Page({ snapshot }: { snapshot: LoadedSnapshot | null }) {
  const choosing = !snapshot || snapshot.status === 'error'
  // A scan's results stay mounted when someone else loads a snapshot.
  const mounted = useRef(false)
  mounted.current ||= choosing
  return (
    <div>
      {snapshot?.status === 'ready' && <Banner snapshot={snapshot} />}
      <PageHead title="Recover" about="Recover a secret, folder, policy or role from a snapshot. Loading a snapshot does not change live data." />
      <div className="stack">
        {snapshot?.status === 'error' && <Note kind="bad">The snapshot could not be loaded: {snapshot.error}</Note>}
        {snapshot?.status === 'ready' && <Contents snapshot={snapshot} />}
        {snapshot?.status === 'loading' && (
          <Card title="Loading a snapshot" actions={<Unload id={snapshot.snapshot_id} />}>
            <Loading what="The server is reading the snapshot" />
          </Card>
        )}
        <Activity mode={choosing ? 'visible' : 'hidden'}>{mounted.current && <Choose />}</Activity>
      </div>
    </div>
  )
}

function Contents({ snapshot }: { snapshot: LoadedSnapshot }) {
  const wanted = useWanted()
  const sources = useQuery({ ...mounts, select: sourcesOf })
  return (
    <>
      {wanted && (
        <Note>
          <Link {...wantedLink(wanted)}>
            Open <Name>{wanted.mount + wanted.path}</Name> in this snapshot
          </Link>
          . To check or use other snapshots, unload this one first. Someone else may be using it.
        </Note>
      )}
      <Card title="Browse the snapshot" flush>
        <Loaded of={sources}>{(all) => <Sources all={all} />}</Loaded>
      </Card>
      <Card title="About this snapshot">
        <Facts
          of={[
            ['Source', snapshot.url ? <code className="break">{snapshot.url}</code> : 'Uploaded file'],
            ['Snapshot ID', <code className="break">{snapshot.snapshot_id}</code>],
            ['Expires', <When at={snapshot.expires_at} />],
          ]}
        />
        <p className="muted">To recover data from a disabled mount, first enable a mount of the same type at the same path.</p>
      </Card>
    </>
  )
}

const kindOf = (s: Source) => ({ secret: s.v2 ? 'Secrets (KV 2)' : 'Secrets (KV 1)', policy: 'Policies', role: 'Roles' })[s.kind]

/** KV mounts are always listed: the token may have rights in a folder of one, and none at its top. */
function Sources({ all }: { all: Source[] }) {
  const granted = useQuery(capabilities(all.map((s) => at.metadata(s, ''))))
  return (
    <Loaded of={granted}>
      {(have) => (
        <Table
          label="Paths in the snapshot"
          rows={all.filter((s) => s.kind === 'secret' || allows(have[s.mount], 'list', 'recover'))}
          id={(s) => s.mount}
          empty={<Empty icon="lock" title="Your token is not allowed to recover anything here" />}
          columns={[
            {
              head: 'Path',
              cell: (s) => (
                <Link className="break" to="/recover/$mount/list/$" params={{ mount: s.mount, _splat: '' }}>
                  <Name>{s.mount}</Name>
                </Link>
              ),
            },
            { head: 'Contains', cell: kindOf },
          ]}
        />
      )}
    </Loaded>
  )
}
