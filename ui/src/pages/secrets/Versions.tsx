import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { ApiError } from '../../api/errors'
import type { Confirmed } from '../../api/permits'
import { allows, capabilities } from '../../api/queries'
import { Badge, Button, Check, type Column, Confirm, Loading, Menu, type MenuEntry, Note, Problem, Select, Table, toast } from '../../kit'
import { When } from '../../kit/When'
import { Actor } from '../identity/Actor'
import { DeletionImpact } from '../kubernetes/DeletionImpact'
import { ChangedKeys } from './ChangedKeys'
import { Diff } from './Diff'
import { at, isDeleted, type Kv, type Metadata, readSecret, removeVersion, secret as secretOf, undelete, type VersionInfo, writeSecret } from './kv'
import { useKeyChanges } from './useKeyChanges'
import { useVersionCheck, type VersionId, versionIn } from './useVersionCheck'

const pageSize = 50

type Row = VersionInfo & VersionId
type Ask = Row & { kind: 'delete' | 'destroy' | 'rollback' }

/** All versions of a secret: who wrote each and what it changed, two side by side, and what can be undone. */
export function Versions({ kv, path, meta, onOpen }: { kv: Kv; path: string; meta: Metadata; onOpen: (version: number) => void }) {
  const client = useQueryClient()
  const [ask, setAsk] = useState<Ask>()
  const [limit, setLimit] = useState(pageSize)
  const paths = {
    data: at.data(kv, path),
    delete: at.action(kv, 'delete', path),
    undelete: at.action(kv, 'undelete', path),
    destroy: at.action(kv, 'destroy', path),
  }
  const { data: caps } = useQuery(capabilities(Object.values(paths)))
  const may = (p: string) => allows(caps?.[p], 'update')
  const rows = Object.entries(meta.versions)
    .map(([v, info]) => ({ ...versionIn(meta, Number(v)), ...info }))
    .sort((a, b) => b.version - a.version)
  const changed = () => client.invalidateQueries({ queryKey: ['kv', kv.mount] })
  const checkVersion = useVersionCheck(kv, path, { mayReadMetadata: true })

  const recover = (row: Row) =>
    checkVersion(row)
      .then(() => undelete(kv, path, row.version))
      .then(changed)
      .then(
        () => toast(`Version ${row.version} undeleted.`),
        (e: unknown) => toast(e instanceof Error ? e.message : String(e), 'bad'),
      )

  const remove = async (action: 'delete' | 'destroy', row: Row, confirmed: Confirmed) => {
    await checkVersion(row)
    await removeVersion(kv, action, path, row.version, confirmed)
    await changed()
  }

  const rollback = async (row: Row) => {
    await checkVersion(row)

    const { version } = row
    const old = await readSecret(kv, path, version)
    if (!old.data) throw new Error(`Version ${version} was deleted. Nothing was restored.`)

    try {
      await writeSecret(kv, path, old.data, meta.current_version)
    } catch (e) {
      if (e instanceof ApiError && e.conflict) throw new Error('The secret has a newer version. Check the history before you restore.')
      throw e
    }
    await changed()
    toast(`Version ${version} was restored as a new version.`)
  }

  const entries = (r: Row): MenuEntry[] => {
    const deleted = isDeleted(r)
    return [
      ...(!r.destroyed && !deleted ? [{ label: 'Show', icon: 'eye' as const, run: () => onOpen(r.version) }] : []),
      ...(!r.destroyed && !deleted && r.version !== meta.current_version && may(paths.data)
        ? [{ label: 'Restore', icon: 'undo' as const, run: () => setAsk({ ...r, kind: 'rollback' }) }]
        : []),
      ...(deleted && !r.destroyed && may(paths.undelete) ? [{ label: 'Undelete', icon: 'undo' as const, run: () => void recover(r) }] : []),
      ...(!deleted && !r.destroyed && may(paths.delete) ? [{ label: 'Delete', icon: 'trash' as const, run: () => setAsk({ ...r, kind: 'delete' }) }] : []),
      ...(!r.destroyed && may(paths.destroy) ? [{ label: 'Destroy', icon: 'trash' as const, bad: true, run: () => setAsk({ ...r, kind: 'destroy' }) }] : []),
    ]
  }

  const mayRead = allows(caps?.[paths.data], 'read')
  const readable = rows.filter((r) => !r.destroyed && !isDeleted(r)).map((r) => r.version)
  const [comparing, setComparing] = useState(false)
  const [showsKeys, setShowsKeys] = useState(false)
  const keyChanges = useKeyChanges(kv, path, meta)

  const toggleKeys = () => {
    if (!showsKeys) void keyChanges.load(meta.current_version)
    setShowsKeys(!showsKeys)
  }
  const keysColumn: Column<{ version: number }> = {
    head: 'Keys',
    cell: ({ version }) => <ChangedKeys version={version} state={keyChanges.stateOf(version)} onLoad={() => void keyChanges.load(version)} />,
  }

  const impact = ask?.version === meta.current_version && <DeletionImpact kv={kv} secrets={[path]} />

  return (
    <div className="stack">
      {mayRead && readable.length > 0 && (
        <div className="row">
          <Button icon={showsKeys ? 'eyeOff' : 'eye'} onPress={toggleKeys}>
            {showsKeys ? 'Hide changed keys' : 'Show changed keys'}
          </Button>
          {readable.length > 1 && (
            <Button icon="list" aria-expanded={comparing} onPress={() => setComparing(!comparing)}>
              Compare versions
            </Button>
          )}
          <span className="muted small">Comparing counts as reading the secret.</span>
        </div>
      )}
      {comparing && <Compare kv={kv} path={path} versions={readable} onClose={() => setComparing(false)} />}
      <div className="card">
        <Table
          label="Versions"
          rows={rows.slice(0, limit)}
          id={(r) => String(r.version)}
          columns={[
            {
              head: 'Version',
              cell: (r) => (
                <span className="row">
                  {r.version}
                  {r.version === meta.current_version && <Badge kind="accent">current</Badge>}
                  {r.destroyed ? <Badge kind="bad">destroyed</Badge> : isDeleted(r) && <Badge kind="warn">deleted</Badge>}
                </span>
              ),
            },
            { head: 'Written', cell: (r) => <When at={r.created_time} /> },
            { head: 'Author', cell: (r) => <Authors of={r} /> },
            ...(mayRead && showsKeys ? [keysColumn] : []),
            {
              head: 'Actions',
              hideHead: true,
              right: true,
              cell: (r) => {
                const e = entries(r)
                return e.length > 0 && <Menu label={`Version ${r.version}`} small entries={e} />
              },
            },
          ]}
        />
        {rows.length > limit && (
          <div className="browse-more">
            <Button small onPress={() => setLimit(limit * 2)}>
              Show older versions
            </Button>
          </div>
        )}
      </div>
      {ask?.kind === 'delete' && (
        <Confirm
          title={`Delete version ${ask.version}?`}
          action="Delete"
          run={(confirmed) => remove('delete', ask, confirmed).then(() => toast(`Version ${ask.version} deleted.`))}
          onClose={() => setAsk(undefined)}
        >
          Applications that read this version will fail. You can undelete the version on this tab.
          {impact}
        </Confirm>
      )}
      {ask?.kind === 'destroy' && (
        <Confirm
          title={`Destroy version ${ask.version}?`}
          action="Destroy"
          run={(confirmed) => remove('destroy', ask, confirmed)}
          onClose={() => setAsk(undefined)}
        >
          Its data is lost, and you cannot undelete it. Only an earlier snapshot or export can bring it back.
          {impact}
        </Confirm>
      )}
      {ask?.kind === 'rollback' && (
        <Confirm title={`Restore version ${ask.version}?`} action="Restore" look="primary" run={() => rollback(ask)} onClose={() => setAsk(undefined)}>
          The data of this version is saved as a new version, {meta.current_version + 1}. If that exceeds the version limit, the oldest versions are deleted
          permanently.
        </Confirm>
      )}
    </div>
  )
}

function Authors({ of: version }: { of: VersionInfo }) {
  return (
    <div className="break">
      <Author of={version.created_by} />
      {version.deleted_by && (
        <div className="muted small">
          Deleted by <Author of={version.deleted_by} />
        </div>
      )}
    </div>
  )
}

function Author({ of: author }: { of: VersionInfo['created_by'] }) {
  if (!author) return <span className="muted">Not recorded</span>
  return <Actor entityId={author.entity_id} displayName={author.actor} />
}

function Compare({ kv, path, versions, onClose }: { kv: Kv; path: string; versions: number[]; onClose: () => void }) {
  const [from, setFrom] = useState<number>()
  const [to, setTo] = useState<number>()
  const [reveal, setReveal] = useState(false)
  const a = from ?? versions[1],
    b = to ?? versions[0]
  const left = useQuery({ ...secretOf(kv, path, a), enabled: a !== undefined })
  const right = useQuery({ ...secretOf(kv, path, b), enabled: b !== undefined })
  if (versions.length < 2 || a === undefined || b === undefined) return null
  const options = versions.map((v) => ({ value: String(v), label: `Version ${v}` }))

  const renderDiff = () => {
    const error = left.error ?? right.error
    if (error) return <Problem error={error} />
    if (!left.data || !right.data) return <Loading />
    if (!left.data.data || !right.data.data) return <Note kind="warn">Version {left.data.data ? b : a} was deleted, so it cannot be compared.</Note>
    return <Diff from={left.data.data} to={right.data.data} fromName={`Version ${a}`} toName={`Version ${b}`} reveal={reveal} />
  }

  return (
    <div className="card pad stack">
      <div className="columns narrow">
        <Select label="Left" value={String(a)} onChange={(v) => setFrom(Number(v))} options={options} />
        <Select label="Right" value={String(b)} onChange={(v) => setTo(Number(v))} options={options} />
      </div>
      {renderDiff()}
      <div className="spread">
        <Check checked={reveal} onChange={setReveal}>
          Show values
        </Check>
        <Button small onPress={onClose}>
          Close
        </Button>
      </div>
    </div>
  )
}
