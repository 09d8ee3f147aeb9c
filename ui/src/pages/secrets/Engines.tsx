import { useQuery, useQueryClient } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { lazy, Suspense, useState } from 'react'
import { remove } from '../../api/client'
import { foldForSearch } from '../../api/names'
import { type Mount, mounts, mountsChanged, useMay } from '../../api/queries'
import { Badge, Confirm, Empty, Icon, Loading, Menu, type MenuEntry, Name, openFirstRow, PageHead, Problem, SearchField, Table, toast } from '../../kit'
import { Warnings } from '../../kit/report'
import { visible } from '../../kit/visible'
import { useMayListStale } from '../stale/stale'
import { EnableFirstEngine, useOffersFirstEngine } from './FirstEngine'
import './secrets.css'

const Tune = lazy(() => import('../mounts/Tune')) // the first page is to be small
const MoveMount = lazy(() => import('../mounts/MoveMount'))

// These belong to the server; they have pages of their own or none.
const own = new Set(['system', 'identity'])

/** The engines in which the reader may do something. */
export default function Engines() {
  const { data, error, refetch } = useQuery(mounts)
  const [filter, setFilter] = useState('')
  const client = useQueryClient()
  const [ask, setAsk] = useState<{ what: 'tune' | 'disable'; path: string }>()
  const [moving, setMoving] = useState<{ path: string; mount: Mount }>()
  const [warnings, setWarnings] = useState<string[] | null>(null) // about leases that a disabled engine has left
  const mayEnable = useMay('sys/mounts/new', 'create or update')
  const mayListStale = useMayListStale()
  const mayTune = useMay('sys/mounts/any/tune', 'read', 'update')
  const mayMove = useMay('sys/remount', 'update', 'sudo')
  const mayDisable = useMay('sys/mounts/any', 'delete')
  const offersFirstEngine = useOffersFirstEngine()
  if (error) return <Problem error={error} retry={() => void refetch()} />
  if (!data) return <Loading />
  const all = Object.entries(data.secret)
    .map(([path, m]) => ({ path, ...m }))
    .filter((m) => !own.has(m.type))
    .sort((a, b) => (a.path < b.path ? -1 : 1))
  const rows = all.filter((r) => foldForSearch(`${r.path} ${r.type} ${r.description}`).includes(foldForSearch(filter)))
  const changed = () => mountsChanged(client)
  const entries = (path: string, mount: Mount): MenuEntry[] =>
    mount.type === 'cubbyhole'
      ? []
      : [
          // it is each token's own, and stays as it is
          ...(mayTune ? [{ label: 'Tune…', icon: 'edit' as const, run: () => setAsk({ what: 'tune', path }) }] : []),
          ...(mayMove ? [{ label: 'Move…', icon: 'right' as const, run: () => setMoving({ path, mount }) }] : []),
          ...(mayDisable ? [{ label: 'Disable…', icon: 'trash' as const, bad: true, run: () => setAsk({ what: 'disable', path }) }] : []),
        ]
  return (
    <div>
      <PageHead title="Secrets" about="Secrets engines store or generate secrets.">
        {mayListStale && (
          <Link className="button" to="/secrets/stale">
            Stale secrets
          </Link>
        )}
        {mayEnable && (
          <Link className={offersFirstEngine ? 'button' : 'button primary'} to="/secrets/enable" data-create>
            <Icon name="plus" />
            Enable engine
          </Link>
        )}
      </PageHead>
      <Warnings of={warnings} />
      <div className="stack">
        {offersFirstEngine && (
          <div className="card">
            <Empty icon="key" title="No place for shared secrets yet">
              <p>A key-value (KV) engine stores passwords and API keys, and keeps their earlier versions.</p>
              <EnableFirstEngine />
            </Empty>
          </div>
        )}
        {all.length > 5 && <SearchField label="Filter engines" value={filter} onChange={setFilter} onKeyDown={openFirstRow} />}
        <div className="card">
          <Table
            label="Secrets engines"
            rows={rows}
            id={(r) => r.path}
            empty={
              <Empty icon="key" title={filter ? 'No matches' : 'No engines yet'}>
                <p>
                  {filter
                    ? 'No engine has this text in its path, type or description.'
                    : mayEnable
                      ? 'Enable one. Most people start with key-value (kv).'
                      : 'Your policies give no access to any engine.'}
                </p>
              </Empty>
            }
            columns={[
              {
                head: 'Path',
                cell: (r) => (
                  <Link className="engine-name" to="/secrets/$mount/list/$" params={{ mount: r.path, _splat: '' }}>
                    <Icon name={r.type === 'kv' ? 'key' : 'lock'} />
                    <Name>{r.path}</Name>
                  </Link>
                ),
              },
              {
                head: 'Type',
                cell: (r) => (
                  <span className="row">
                    <Badge>
                      {r.type}
                      {r.type === 'kv' && ` v${r.options?.version ?? '1'}`}
                    </Badge>
                  </span>
                ),
              },
              { head: 'Description', cell: (r) => r.description && <span className="muted break">{r.description}</span> },
              {
                head: 'Actions',
                hideHead: true,
                right: true,
                cell: (r) => entries(r.path, r).length > 0 && <Menu small label={`More about ${r.path}`} entries={entries(r.path.replace(/\/$/, ''), r)} />,
              },
            ]}
          />
        </div>
      </div>
      {ask?.what === 'tune' && (
        <Suspense>
          <Tune of="mounts" path={ask.path} onClose={() => setAsk(undefined)} onDone={changed} />
        </Suspense>
      )}
      {moving && (
        <Suspense>
          <MoveMount {...moving} onClose={() => setMoving(undefined)} />
        </Suspense>
      )}
      {ask?.what === 'disable' && (
        <Confirm
          title={`Disable ${visible(ask.path)}/?`}
          action="Disable"
          typed={ask.path}
          onClose={() => setAsk(undefined)}
          run={(confirmed) =>
            remove(`sys/mounts/${ask.path}`, confirmed)
              .then((response) => setWarnings(response?.warnings ?? null))
              .then(changed)
              .then(() => toast(`${visible(ask.path)}/ disabled.`))
          }
        >
          All of the engine’s data is deleted: secrets, keys, roles and configuration. The engine’s leases are revoked, including leases for database
          credentials. This cannot be undone.
        </Confirm>
      )}
    </div>
  )
}
