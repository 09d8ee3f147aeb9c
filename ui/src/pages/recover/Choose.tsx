import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useNavigate, useSearch } from '@tanstack/react-router'
import { useState } from 'react'
import { list, raw, read, write } from '../../api/client'
import { Badge, Button, Empty, Note, Problem, Select, Table } from '../../kit'
import { ActForm, bytes, Card, Loaded } from '../../kit/parts'
import { useAct } from '../../kit/useAct'
import { exactTime, Moment, When } from '../../kit/When'
import { auto } from '../snapshots/plans'
import { inRoot, loadedSnapshot, loadPath, useMayInRoot, useWanted } from './snapshot'

const pageSize = 20

/** The ways to load a snapshot that the token may use. */
export function Choose() {
  const mayList = useMayInRoot(`${auto}/config`, 'list', 'sudo')
  const mayUpload = useMayInRoot(loadPath, 'update')
  const wanted = useWanted()
  return (
    <>
      {wanted && (
        <Note>
          To recover <code>{wanted.mount + wanted.path}</code>, load a snapshot that was taken before the deletion.
        </Note>
      )}
      {mayList && <Scheduled />}
      {mayUpload && <Upload />}
      {mayList === false && mayUpload === false && (
        <Note>No snapshot is loaded, and your token is not allowed to load one. Ask an administrator to load a snapshot.</Note>
      )}
    </>
  )
}

/** Returns what to call after a load. It opens the secret that the user came for. */
function useAfterLoad() {
  const client = useQueryClient()
  const navigate = useNavigate()
  const wanted = useWanted()
  return async () => {
    const snapshot = await client.fetchQuery({ ...loadedSnapshot, staleTime: 0 })
    if (wanted && snapshot?.status === 'ready') await navigate({ to: '/recover/$mount/show/$', params: { mount: wanted.mount, _splat: wanted.path } })
  }
}

function Scheduled() {
  const { schedule } = useSearch({ strict: false }) as { schedule?: unknown }
  const [chosen, choose] = useState(String(schedule ?? ''))
  const found = useQuery({ queryKey: ['snapshots', 'names'], queryFn: ({ signal }) => list(`${auto}/config`, { ...inRoot, signal }) })
  const names = found.data ?? []
  const name = names.includes(chosen) ? chosen : names[0]
  return (
    <Card
      title="Load a scheduled snapshot"
      flush
      actions={name && <Select label="Schedule" hideLabel value={name} onChange={choose} options={names.map((value) => ({ value, label: value }))} />}
    >
      <Loaded of={found}>{() => (name ? <Listing key={name} name={name} /> : <Empty icon="camera" title="No scheduled snapshots" />)}</Loaded>
    </Card>
  )
}

function Listing({ name }: { name: string }) {
  const mayRead = useMayInRoot(`${auto}/snapshots/${name}`, 'read')
  const mayLoad = useMayInRoot(`${auto}/snapshot-load/${name}`, 'update')
  const found = useQuery({
    queryKey: ['snapshots', 'of', name],
    enabled: !!mayRead,
    retry: false,
    queryFn: async ({ signal }) => (await read(`${auto}/snapshots/${name}`, { ...inRoot, signal })).data.snapshots,
  })
  const [limit, setLimit] = useState(pageSize)
  const [loading, setLoading] = useState('')
  const act = useAct()
  const afterLoad = useAfterLoad()
  const load = (url: string) => {
    setLoading(url)
    void act.run(() => write(`${auto}/snapshot-load/${name}`, { url }, inRoot).then(afterLoad))
  }
  if (mayRead === false) return <Empty icon="lock" title="Your token is not allowed to list this schedule’s snapshots" />
  return (
    <Loaded of={found}>
      {(all) => (
        <>
          {act.problem !== undefined && (
            <div className="card-body">
              <Problem error={act.problem} />
            </div>
          )}
          <Table
            label={`Snapshots of ${name}`}
            rows={all.slice(0, limit)}
            id={(s) => s.url}
            empty={<Empty icon="camera" title="This schedule has no snapshot yet" />}
            columns={[
              { head: 'Taken', cell: (s) => <Moment at={s.created} /> },
              { head: 'Age', cell: (s) => <When at={s.created} /> },
              { head: 'Size', cell: (s) => bytes(s.size) },
              {
                head: 'Written by',
                cell: (s) => (s.own ? 'this cluster' : <Badge kind="warn">another cluster or schedule, or this cluster before a restore</Badge>),
              },
              {
                head: 'Actions',
                hideHead: true,
                right: true,
                cell: (s) =>
                  mayLoad && (
                    <Button
                      small
                      aria-label={`Load the snapshot of ${exactTime(s.created)}`}
                      isDisabled={act.busy}
                      busy={act.busy && loading === s.url}
                      onPress={() => load(s.url)}
                    >
                      Load
                    </Button>
                  ),
              },
            ]}
          />
          {all.length > limit && (
            <div className="card-body">
              <Button onPress={() => setLimit(limit + 5 * pageSize)}>Show older snapshots ({all.length - limit})</Button>
            </div>
          )}
        </>
      )}
    </Loaded>
  )
}

function Upload() {
  const [file, setFile] = useState<File>()
  const afterLoad = useAfterLoad()
  return (
    <Card title="Load a snapshot file" about="The file must be a snapshot from this cluster.">
      <ActForm
        action="Load the file"
        disabled={!file}
        onSubmit={() => raw('POST', loadPath, { ...inRoot, file, headers: { 'Content-Type': 'application/octet-stream' } }).then(afterLoad)}
      >
        <div className="field">
          <label htmlFor="load-file">Snapshot file</label>
          <input id="load-file" type="file" className="input" onChange={(e) => setFile(e.target.files?.[0])} />
        </div>
      </ActForm>
    </Card>
  )
}
