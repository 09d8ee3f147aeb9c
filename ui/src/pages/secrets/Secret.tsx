import { useQuery, useQueryClient } from '@tanstack/react-query'
import { Link, useNavigate } from '@tanstack/react-router'
import { Activity, lazy, Suspense, useEffect, useState } from 'react'
import { isForbidden } from '../../api/errors'
import { allows, capabilities, useMay } from '../../api/queries'
import { Badge, Button, Confirm, Empty, Icon, Loading, Menu, type MenuEntry, Note, PageHead, Problem, toast } from '../../kit'
import { mayLeave } from '../../kit/leaving'
import { Tabs } from '../../kit/parts'
import { When } from '../../kit/When'
import { WhyDenied } from '../../kit/WhyDenied'
import { LastReaders } from '../audit/LastReaders'
import { GiveAccess } from '../grant/GiveAccess'
import { maySeeConsumers, permissionPaths } from '../kubernetes/consumers'
import { DeletionImpact } from '../kubernetes/DeletionImpact'
import { ReadBy } from '../kubernetes/ReadBy'
import { RecoverLink, useMayRecover } from '../recover/RecoverLink'
import { AccessTab } from './AccessTab'
import { Crumbs } from './Crumbs'
import { at, type Data, type Kv, removeAll, removeLatest, removeVersion, undelete, useAddress } from './kv'
import { MetadataTab } from './MetadataTab'
import { OtherEngine } from './OtherEngine'
import { RemoveKey } from './RemoveKey'
import { seen } from './recent'
import { Share } from './Share'
import { Transfer } from './Transfer'
import { useSecretPage } from './useSecretPage'
import { useVersionCheck, type VersionId, versionIn } from './useVersionCheck'
import { ValueEditor } from './ValueEditor'
import { Values } from './Values'
import { Versions } from './Versions'
import './secrets.css'

const Use = lazy(() => import('../connect/Use'))

/** A change in a row. `start` is the secret when it began. */
type RowEdit = { start: Data } & ({ kind: 'add'; key?: undefined } | { kind: 'change'; key: string; isShown: boolean } | { kind: 'remove'; key: string })

/** One secret. */
export default function Secret() {
  const { kv, mount, path, error } = useAddress()
  if (error) return <Problem error={error} />
  if (kv === undefined) return <Loading />
  if (kv === null) return <OtherEngine mount={mount} />
  return <Shown key={mount + path} kv={kv} path={path} />
}

function Shown({ kv, path }: { kv: Kv; path: string }) {
  const client = useQueryClient()
  const navigate = useNavigate()
  const [version, setVersion] = useState<number>()
  const [ask, setAsk] = useState<'all' | 'transfer'>()
  const { tab, setTab, meta, value, missing, loading } = useSecretPage(kv, path, version)
  const { data: last, error, refetch } = value
  const data = isForbidden(error) ? undefined : last // read by someone else, who was signed in before
  const paths = { data: at.data(kv, path), meta: at.metadata(kv, path), undelete: at.action(kv, 'undelete', path), destroy: at.action(kv, 'destroy', path) }
  const { data: caps } = useQuery(capabilities([...Object.values(paths), ...permissionPaths(kv, path)]))
  const writes = allows(caps?.[paths.data], 'update') || allows(caps?.[paths.data], 'create')
  const may = (p: string, what: 'create' | 'update' | 'delete' | 'read') => allows(caps?.[p], what)
  const changed = () => client.invalidateQueries({ queryKey: ['kv', kv.mount] })
  const name = path.split('/').at(-1) ?? path
  const folder = path.slice(0, path.length - name.length)
  const leave = () => navigate({ to: '/secrets/$mount/list/$', params: { mount: kv.mount, _splat: folder } })
  const tell = (e: unknown) => toast(e instanceof Error ? e.message : String(e), 'bad')

  const mayRecover = useMayRecover(kv, path)
  const mayAudit = useMay('sys/internal/audit/search', 'read', 'sudo')
  const maySeeWorkloads = maySeeConsumers(caps, kv, path)
  const hasReadersTab = !kv.own && (maySeeWorkloads || mayAudit || tab === 'readers')
  useEffect(() => {
    if (data?.data) seen(kv, path)
  }, [data?.data, kv, path])

  // An open editor keeps its rows, even if a refetch finds the secret changed or deleted.
  const [edit, setEdit] = useState<RowEdit>()
  const values = edit ? edit.start : data?.data
  const mayUpdate = useMay(paths.data, 'update')
  const mayPatch = useMay(kv.v2 ? paths.data : '', 'patch')
  const mayChange = mayUpdate || mayPatch
  const isEditable = mayChange && version === undefined

  // A slow save can finish after the user has opened the next editor.
  const closeEdit = () => setEdit((current) => (current === edit ? undefined : current))

  const openVersion = async (number: number) => {
    if (edit) {
      const confirmed = await mayLeave()
      if (!confirmed) return
      setEdit(undefined)
    }

    setVersion(number === meta?.current_version ? undefined : number)
    setTab('data')
  }

  // A confirmation keeps its version, even if a refetch finds another.
  const [deleting, setDeleting] = useState<VersionId>()
  const [destroying, setDestroying] = useState<VersionId>()
  const [sharing, setSharing] = useState<{ chosen: NonNullable<typeof data>; key?: string }>()
  const shown = data ?? (meta && versionIn(meta))

  // The capability is not enough: a policy that requires wrapping refuses a plain read.
  const checkVersion = useVersionCheck(kv, path, { mayReadMetadata: !!meta && may(paths.meta, 'read') })

  const mayShare = !!data?.data && may(paths.data, 'read')

  const moreAboutKey = (start: Data, key: string): MenuEntry[] => {
    const isRemovable = kv.v2 || Object.keys(start).length > 1 // KV 1 cannot store an empty secret
    return [
      ...(mayShare && !kv.own ? [{ label: 'Share this key once…', icon: 'share' as const, run: () => setSharing({ chosen: data, key }) }] : []),
      ...(isEditable && isRemovable
        ? [{ label: 'Remove this key…', icon: 'trash' as const, bad: true, run: () => setEdit({ kind: 'remove', key, start }) }]
        : []),
    ]
  }

  const editor = edit && edit.kind !== 'remove' && (
    <ValueEditor kv={kv} path={path} name={edit.key} start={edit.start} isShown={edit.kind === 'change' && edit.isShown} onClose={closeEdit} />
  )

  const more: MenuEntry[] = [
    ...(mayShare ? [{ label: 'Share once…', icon: 'share' as const, run: () => setSharing({ chosen: data }) }] : []),
    ...(data?.data && version === undefined && writes ? [{ label: 'Copy or move…', icon: 'copy' as const, run: () => setAsk('transfer') }] : []),
    ...(mayAudit
      ? [
          {
            label: 'Who read this?',
            icon: 'list' as const,
            run: () => void navigate({ to: '/secrets/$mount/readers/$', params: { mount: kv.mount, _splat: path } }),
          },
        ]
      : []),
    ...(mayRecover
      ? [
          {
            label: 'Recover from a snapshot',
            icon: 'undo' as const,
            run: () => void navigate({ to: '/recover', search: { mount: kv.mount, path, version: version?.toString() } }),
          },
        ]
      : []),
    ...((data ? data.data : meta) && kv.v2 && version === undefined && may(paths.data, 'delete')
      ? [{ label: 'Delete this version…', icon: 'trash' as const, run: () => setDeleting(shown) }]
      : []),
    ...(kv.v2 && data && !data.destroyed && may(paths.destroy, 'update')
      ? [{ label: 'Destroy this version…', icon: 'trash' as const, bad: true, run: () => setDestroying(shown) }]
      : []),
    ...(may(paths.meta, 'delete') ? [{ label: kv.v2 ? 'Delete all versions…' : 'Delete…', icon: 'trash' as const, bad: true, run: () => setAsk('all') }] : []),
  ]
  return (
    <div>
      <PageHead
        above={<Crumbs mount={kv.mount} path={path} />}
        title={name}
        about={
          data &&
          data.version > 0 && (
            <>
              Version {data.version}
              {data.created && (
                <>
                  , written <When at={data.created} />
                </>
              )}
            </>
          )
        }
      >
        {version !== undefined && (
          <Button icon="left" onPress={() => setVersion(undefined)}>
            Current version
          </Button>
        )}
        {version === undefined && (may(paths.data, 'update') || may(paths.data, 'create')) && (data || meta || isForbidden(error)) && (
          <Link className="button primary" to="/secrets/$mount/edit/$" params={{ mount: kv.mount, _splat: path }} data-create>
            <Icon name="edit" />
            {kv.v2 ? 'New version' : 'Edit'}
          </Link>
        )}
        {/* A grant outlives its secret, which then has no Access tab. */}
        {missing && <GiveAccess kv={kv} path={path} />}
        {more.length > 0 && <Menu label="More about this secret" entries={more} />}
      </PageHead>
      {missing && !edit ? (
        <div className="card">
          <Empty icon="key" title="There is no secret here">
            <p>The path is wrong, or the secret was deleted.</p>
            {may(paths.data, 'create') && (
              <Link className="button primary" to="/secrets/$mount/edit/$" params={{ mount: kv.mount, _splat: path }}>
                Create it
              </Link>
            )}
            <RecoverLink kv={kv} path={path} />
          </Empty>
        </div>
      ) : error && !data && !isForbidden(error) ? (
        <Problem error={error} retry={() => void refetch()} />
      ) : loading ? (
        <Loading />
      ) : (
        <Tabs
          label="About this secret"
          at={tab}
          tabs={[
            {
              id: 'data',
              label: 'Data',
              show: () => (
                <>
                  {!data && !error && <Loading />}
                  {!data && error && (
                    <div className="card">
                      <Empty icon="lock" title="No access">
                        <p>There is no secret at this path, or your policies do not allow reading it.</p>
                        <WhyDenied error={error} />
                      </Empty>
                    </div>
                  )}
                  {values && (
                    <Activity mode={data ? 'visible' : 'hidden'}>
                      <Values
                        data={values}
                        name={name}
                        onEdit={isEditable ? (key, isShown) => setEdit({ kind: 'change', key, isShown, start: values }) : undefined}
                        onAdd={isEditable ? () => setEdit({ kind: 'add', start: values }) : undefined}
                        more={(key) => moreAboutKey(values, key)}
                        editing={edit && { key: edit.key, row: editor }}
                      />
                    </Activity>
                  )}
                  {data && !values && (
                    <div className="card">
                      <Empty icon="trash" title={data.destroyed ? 'This version was destroyed' : 'This version was deleted'}>
                        <p>
                          {data.destroyed
                            ? 'You can recover this version’s data only from a snapshot or an export.'
                            : 'The data stays in storage until the version is destroyed.'}{' '}
                          <Badge kind={data.destroyed ? 'bad' : 'warn'}>{data.destroyed ? 'destroyed' : 'deleted'}</Badge>
                        </p>
                        {data.destroyed && <RecoverLink kv={kv} path={path} version={version} />}
                        {!data.destroyed && may(paths.undelete, 'update') && (
                          <Button
                            icon="undo"
                            onPress={() =>
                              void checkVersion(data)
                                .then(() => undelete(kv, path, data.version))
                                .then(changed)
                                .then(() => toast('Undeleted.'), tell)
                            }
                          >
                            Undelete
                          </Button>
                        )}
                      </Empty>
                    </div>
                  )}
                  {version !== undefined && (
                    <div className="under">
                      <Note>This is an older version.</Note>
                    </div>
                  )}
                </>
              ),
            },
            meta && {
              id: 'versions',
              label: 'Versions',
              show: () => <Versions kv={kv} path={path} meta={meta} onOpen={(number) => void openVersion(number)} />,
            },
            meta && { id: 'metadata', label: 'Metadata', show: () => <MetadataTab kv={kv} path={path} meta={meta} /> },
            !kv.own && { id: 'access', label: 'Access', show: () => <AccessTab kv={kv} path={path} /> },
            hasReadersTab && {
              id: 'readers',
              label: 'Used by',
              show: () => (
                <div className="stack">
                  {caps ? <ReadBy kv={kv} path={path} isAllowed={maySeeWorkloads} /> : <Loading />}
                  <LastReaders kv={kv} path={path} meta={meta} mayAudit={mayAudit} />
                </div>
              ),
            },
            !kv.own && {
              id: 'use',
              label: 'Use it',
              show: () => (
                <Suspense fallback={<Loading />}>
                  <Use kv={kv} path={path} keys={Object.keys(data?.data ?? {})} />
                </Suspense>
              ),
            },
          ]}
        />
      )}
      {ask === 'transfer' && <Transfer kv={kv} path={path} onClose={() => setAsk(undefined)} />}
      {edit?.kind === 'remove' && <RemoveKey kv={kv} path={path} name={edit.key} start={edit.start} onClose={closeEdit} />}
      {sharing && data && (
        <Share kv={kv} path={path} chosen={sharing.chosen} initialKey={sharing.key} checkVersion={checkVersion} onClose={() => setSharing(undefined)} />
      )}
      {deleting && (
        <Confirm
          title="Delete the current version?"
          action="Delete"
          run={(confirmed) =>
            checkVersion(deleting, { mustBeCurrent: true })
              .then(() => removeLatest(kv, path, confirmed))
              .then(changed)
              .then(() => toast('Deleted.'))
          }
          onClose={() => setDeleting(undefined)}
        >
          Applications that read this secret will fail. You can undelete the version in the Versions tab.
          <DeletionImpact kv={kv} secrets={[path]} />
        </Confirm>
      )}
      {destroying && (
        <Confirm
          title={`Destroy version ${destroying.version}?`}
          action="Destroy"
          run={(confirmed) =>
            checkVersion(destroying)
              .then(() => removeVersion(kv, 'destroy', path, destroying.version, confirmed))
              .then(changed)
          }
          onClose={() => setDestroying(undefined)}
        >
          Its data is lost, and you cannot undelete it. Only an earlier snapshot or export can bring it back.
          {version === undefined && <DeletionImpact kv={kv} secrets={[path]} />}
        </Confirm>
      )}
      {ask === 'all' && (
        <Confirm
          title={kv.v2 ? 'Delete the secret and all its versions?' : 'Delete the secret?'}
          action="Delete"
          typed={name}
          run={(confirmed) => removeAll(kv, path, confirmed).then(changed).then(leave)}
          onClose={() => setAsk(undefined)}
        >
          This cannot be undone. Applications that read this secret will fail.
          <DeletionImpact kv={kv} secrets={[path]} />
        </Confirm>
      )}
    </div>
  )
}
