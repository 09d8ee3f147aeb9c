import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useBlocker, useNavigate, useSearch } from '@tanstack/react-router'
import { type FormEvent, type ReactNode, useState } from 'react'
import { list, read, request, write } from '../../api/client'
import { mounts, useSession } from '../../api/queries'
import { Badge, Button, Empty, Name, Note, Problem, Select, Table, TextField } from '../../kit'
import { ActForm, bytes, Card, Loaded } from '../../kit/parts'
import { useAct } from '../../kit/useAct'
import { exactTime, When } from '../../kit/When'
import { badPathHint, isBadPath } from '../secrets/kv'
import { auto } from '../snapshots/plans'
import { History } from './History'
import { type Send, useLoad } from './ownSnapshot'
import type { StoredSnapshot } from './periods'
import { useScanning } from './scan'
import { inRoot, isFolder, loadedSnapshot, loadPath, useMayInRoot, useMayUnload, useWanted, wantedLink } from './snapshot'
import { sourcesOf } from './sources'

const pageSize = 20

/** The ways to load a snapshot that the token may use. */
export function Choose() {
  const mayList = useMayInRoot(`${auto}/config`, 'list', 'sudo')
  const mayUpload = useMayInRoot(loadPath, 'update')
  const mayUnload = useMayUnload()
  const mayLoad = mayList || mayUpload
  return (
    <>
      {mayLoad && mayUnload === false && (
        <Note kind="warn">
          Your token can load a snapshot, but not unload it. Nobody can load another until an administrator unloads yours. Unloading requires “delete” at{' '}
          <code className="break">{loadPath}/*</code>.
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

/** Asks what to recover, and puts it in the URL. */
function SecretPath() {
  const wanted = useWanted()
  const navigate = useNavigate()
  const { data: sources } = useQuery({ ...mounts, select: sourcesOf })
  const [text, setText] = useState(wanted ? wanted.mount + wanted.path : '')
  const [problem, setProblem] = useState<string>()
  const submit = (e: FormEvent) => {
    e.preventDefault()
    const mount = sources?.find((s) => text.startsWith(s.mount))?.mount
    if (text && !mount) return setProblem('Start with the path of an enabled KV mount, such as secret/.')
    if (text && isBadPath(text)) return setProblem(badPathHint)
    setProblem(undefined)
    void navigate({ to: '/recover', search: (now) => ({ ...now, version: undefined, mount, path: mount && text.slice(mount.length) }) })
  }
  return (
    <form className="row-top secret-path" onSubmit={submit}>
      <div className="grow">
        <TextField
          label="Secret to recover"
          hideLabel
          placeholder="secret/app/db"
          hint="Choose a secret to find the snapshots in which it changed."
          value={text}
          onChange={setText}
          problem={problem}
          code
        />
      </div>
      <Button type="submit" isDisabled={!sources}>
        Choose
      </Button>
    </form>
  )
}

/** Returns a function that loads a snapshot, and opens the secret that the user came for. */
function useLoadAndOpen() {
  const client = useQueryClient()
  const navigate = useNavigate()
  const wanted = useWanted()
  const load = useLoad()
  const [isLoading, setLoading] = useState(false)
  // A tab that is closed during a load never learns which snapshot to unload.
  useBlocker({ shouldBlockFn: () => false, enableBeforeUnload: isLoading })

  return async (send: Send) => {
    setLoading(true)
    await load(send).finally(() => setLoading(false))

    const snapshot = await client.fetchQuery({ ...loadedSnapshot, staleTime: 0 })
    if (wanted && snapshot?.status === 'ready') await navigate(wantedLink(wanted))
  }
}

function Scheduled() {
  const { schedule } = useSearch({ strict: false }) as { schedule?: unknown }
  const [chosen, choose] = useState(String(schedule ?? ''))
  const found = useQuery({ queryKey: ['snapshots', 'names'], queryFn: ({ signal }) => list(`${auto}/config`, { ...inRoot, signal }) })
  const names = found.data ?? []
  const name = names.includes(chosen) ? chosen : names[0]
  const wanted = useWanted()
  return (
    <>
      {name && <SecretPath key={wanted && wanted.mount + wanted.path} />}
      <Card
        title="Load a scheduled snapshot"
        flush
        actions={name && <Select label="Schedule" hideLabel value={name} onChange={choose} options={names.map((value) => ({ value, label: value }))} />}
      >
        <Loaded of={found}>{() => (name ? <Listing key={name} name={name} /> : <Empty icon="camera" title="No scheduled snapshots" />)}</Loaded>
      </Card>
    </>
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
  const wanted = useWanted()
  const { data: sources } = useQuery({ ...mounts, select: sourcesOf })
  const kv = sources?.find((s) => s.kind === 'secret' && s.mount === wanted?.mount)
  const scanning = useScanning()
  const version = Number(wanted?.version) || undefined
  const session = useSession()
  const accessor = session.kind === 'out' ? '' : session.who.accessor // another token must not see the values that this one read
  const [loading, setLoading] = useState('')
  const act = useAct()
  const loadAndOpen = useLoadAndOpen()
  const load = (url: string) => {
    setLoading(url)
    void act.run(() => loadAndOpen((options) => write(`${auto}/snapshot-load/${name}`, { url }, options)))
  }
  const loadButton = (s: StoredSnapshot) =>
    mayLoad && (
      <Button
        small
        aria-label={`Load the snapshot of ${exactTime(s.created)}`}
        isDisabled={act.busy || scanning}
        busy={act.busy && loading === s.url}
        onPress={() => load(s.url)}
      >
        Load
      </Button>
    )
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
          {wanted && kv && !isFolder(wanted.path) && mayLoad && all.length > 0 && (
            <History
              key={`${accessor} ${version} ${kv.mount}${wanted.path}`}
              target={{ schedule: name, kv, path: wanted.path, version }}
              listed={all}
              loadButton={loadButton}
            />
          )}
          <SnapshotTable name={name} all={all} loadButton={loadButton} />
        </>
      )}
    </Loaded>
  )
}

function SnapshotTable({ name, all, loadButton }: { name: string; all: StoredSnapshot[]; loadButton: (snapshot: StoredSnapshot) => ReactNode }) {
  const [limit, setLimit] = useState(pageSize)
  return (
    <>
      <Table
        label={`Snapshots of ${name}`}
        rows={all.slice(0, limit)}
        id={(s) => s.url}
        empty={<Empty icon="camera" title="This schedule has no snapshot yet" />}
        columns={[
          { head: 'Taken', cell: (s) => <When at={s.created} /> },
          { head: 'Size', cell: (s) => bytes(s.size) },
          {
            head: 'Written by',
            cell: (s) => (s.own ? 'this cluster' : <Badge kind="warn">another cluster or schedule, or this cluster before a restore</Badge>),
          },
          { head: 'Actions', hideHead: true, right: true, cell: loadButton },
        ]}
      />
      {all.length > limit && (
        <div className="card-body">
          <Button onPress={() => setLimit(limit + 5 * pageSize)}>Show older snapshots ({all.length - limit})</Button>
        </div>
      )}
    </>
  )
}

function Upload() {
  const [file, setFile] = useState<File>()
  const wanted = useWanted()
  const scanning = useScanning()
  const loadAndOpen = useLoadAndOpen()
  return (
    <Card
      title="Load a snapshot file"
      about={
        <>
          The file must be a snapshot from this cluster
          {wanted && (
            <>
              , taken before{' '}
              <code className="break">
                <Name>{wanted.mount + wanted.path}</Name>
              </code>{' '}
              was lost
            </>
          )}
          .
        </>
      }
    >
      <ActForm
        action="Load the file"
        disabled={!file || scanning}
        onSubmit={() => loadAndOpen((options) => request('POST', loadPath, { ...options, file, headers: { 'Content-Type': 'application/octet-stream' } }))}
      >
        <div className="field">
          <label className="label" htmlFor="load-file">
            Snapshot file
          </label>
          <input id="load-file" type="file" className="input" onChange={(e) => setFile(e.target.files?.[0])} />
        </div>
      </ActForm>
    </Card>
  )
}
