import { useInfiniteQuery, useQuery, useQueryClient } from '@tanstack/react-query'
import { type ReactNode, useState } from 'react'
import { trimTyped } from '../../api/names'
import { mounts, useNamespace } from '../../api/queries'
import { Badge, Button, Check, Empty, Loading, Name, Note, Problem, Segments, Select, Table, TextField } from '../../kit'
import { bytes } from '../../kit/parts'
import { When } from '../../kit/When'
import { type AuditRecord, devices, type Filter, lacksDevice, logged, noFilter, type Page, periods, search, since } from './audit'
import { withoutBrowsing } from './browsing'
import { Caller } from './Caller'
import { Incomplete, LogStarts, missingNodes } from './Coverage'
import { callerFilter } from './callerFilter'
import { Detail } from './Detail'
import { foundNothing } from './reads'
import { useViewer } from './useViewer'

const spans = [...periods, { value: 'own', label: 'Custom…' }]
const operations = ['create', 'read', 'update', 'patch', 'delete', 'list', 'scan']
// What the browser's field means is local time; the API takes UTC.
const utc = (local: string) => local && new Date(local).toISOString()
/** The path and caller that a link to this page asks for. */
function asked() {
  const query = new URLSearchParams(location.search)
  return { path: query.get('path') ?? '', name: query.get('name') ?? '' }
}
const askedPeriod = () => periods.find((p) => p.value === new URLSearchParams(location.search).get('period'))?.value ?? '3600'
const idOf = (r: AuditRecord) => r.request.id + r.type

/** The audit logs of all nodes. `fallback` replaces the page if no node has a file device. */
export function Log({ holds, onHolds, fallback }: { holds: string; onHolds: (text: string) => void; fallback?: ReactNode }) {
  const client = useQueryClient()
  const [span, setSpan] = useState(askedPeriod)
  const [filter, setFilter] = useState<Filter>(() => ({
    ...noFilter,
    from: span && since(Number(span)),
    ...asked(),
    exact: new URLSearchParams(location.search).has('exact'),
  }))
  const [typed, setTyped] = useState(asked)
  const [applied, setApplied] = useState(asked)
  const isEdited = typed.path !== applied.path || typed.name !== applied.name
  const [live, setLive] = useState<{ from: string }>()
  const [open, setOpen] = useState<AuditRecord>()
  const [quiet, setQuiet] = useState(true)
  const { data: all = [] } = useQuery({ ...devices, enabled: useNamespace() === '' })
  const { data: mounted } = useQuery(mounts)

  const viewer = useViewer()
  const hidesBrowsing = quiet && !filter.request
  const visible = (records: AuditRecord[]) => (hidesBrowsing ? withoutBrowsing(records, viewer.data) : records)
  const searchPage = async (f: Filter, cursor: string, signal: AbortSignal) => {
    const name = await client.fetchQuery({ queryKey: ['identity', 'caller', f.name], queryFn: () => callerFilter(client, f.name), staleTime: 60_000 })
    return search({ ...f, name }, cursor, { signal, isEnough: (records) => visible(records).length >= 50 })
  }

  const found = useInfiniteQuery({
    queryKey: ['audit', 'search', filter],
    enabled: viewer.isFetched,
    initialPageParam: '',
    queryFn: ({ pageParam, signal }) => searchPage(filter, pageParam, signal),
    getNextPageParam: (last) => last.next || undefined,
    staleTime: Infinity,
  })
  const tail = useQuery({
    queryKey: ['audit', 'tail', filter, live?.from],
    enabled: !!live,
    refetchInterval: 2000,
    queryFn: ({ signal }) => searchPage({ ...filter, from: live?.from ?? '', to: '' }, '', signal),
  })
  // Every search uses all fields as they are shown, whichever control starts it.
  const set = (change: Partial<Filter>) => {
    const isSamePath = typed.path === applied.path
    const path = isSamePath ? filter.path : logged(typed.path, mounted?.secret)
    setApplied(typed)
    setFilter({ ...filter, name: trimTyped(typed.name, asked.name), path, exact: filter.exact && isSamePath, ...change })
  }
  const pages = found.data?.pages ?? []
  const records = merge(
    live ? (tail.data?.records ?? []) : [],
    pages.flatMap((p) => p.records),
  )
  const held = holds ? records.filter((r) => JSON.stringify(r).includes(holds)) : records
  const shown = visible(held)
  const chooseSpan = (value: string) => {
    setSpan(value)
    const isPeriod = value !== 'own' && value !== ''
    set({ from: isPeriod ? since(Number(value)) : '', to: '' })
  }
  const files = all.filter((d) => d.type === 'file')
  const follow = () => {
    set({})
    setLive({ from: since(0) })
    void found.refetch() // for the records since the last search
  }
  const allPages = live && tail.data ? [...pages, tail.data] : pages
  if (fallback && lacksDevice(found.error)) return fallback
  return (
    <div className="stack">
      <form
        className="card pad stack"
        aria-label="Search the audit log"
        onSubmit={(e) => {
          e.preventDefault()
          set({
            path: logged(typed.path, mounted?.secret),
            from: span === 'own' || !span ? filter.from : since(Number(span)),
          })
          void found.refetch()
        }}
      >
        <div className="columns audit-filter">
          <Select label="When" value={span} onChange={chooseSpan} options={spans} />
          {span === 'own' && (
            <>
              <TextField label="From" type="datetime-local" step={1} onChange={(v) => set({ from: utc(v) })} />
              <TextField label="To" type="datetime-local" step={1} onChange={(v) => set({ to: utc(v) })} />
            </>
          )}
          <TextField
            label="Path starts with"
            value={typed.path}
            onChange={(path) => setTyped({ ...typed, path })}
            placeholder="secret/data/"
            code
            data-search
          />
          <Select
            label="Operation"
            value={filter.operation}
            onChange={(operation) => set({ operation })}
            options={[{ value: '', label: 'Any' }, ...operations.map((o) => ({ value: o, label: o }))]}
          />
          <TextField label="Who" value={typed.name} onChange={(name) => setTyped({ ...typed, name })} placeholder="Name or entity" />
          {files.length > 1 && (
            <Select
              label="Device"
              value={filter.device}
              onChange={(device) => set({ device })}
              options={[{ value: '', label: 'First device' }, ...files.map((d) => ({ value: d.path, label: d.path }))]}
            />
          )}
          <TextField label="Contains" value={holds} onChange={onHolds} placeholder="Text or hash" code />
        </div>
        <div className="spread">
          <div className="row wide-gap">
            <Segments
              label="Records"
              value={filter.type}
              onChange={(type) => set({ type })}
              options={[
                { value: 'response', label: 'Responses' },
                { value: 'request', label: 'Requests' },
                { value: '', label: 'Both' },
              ]}
            />
            <Check checked={filter.errors} onChange={(errors) => set({ errors })}>
              Errors only
            </Check>
            <Check checked={!!live} onChange={(on) => (on ? follow() : setLive(undefined))}>
              Live
            </Check>
            {!filter.request && (
              <Check checked={quiet} onChange={setQuiet}>
                Hide routine lookups
              </Check>
            )}
          </div>
          <div className="row">
            {filter.exact && (
              <Button small icon="close" onPress={() => set({ exact: false })}>
                This path only
              </Button>
            )}
            {filter.request && (
              <Button small icon="close" onPress={() => set({ request: '', type: 'response' })}>
                One request only
              </Button>
            )}
            <Button type="submit" look="primary" icon="search" isDisabled={found.isFetching && !isEdited}>
              Search
            </Button>
          </div>
        </div>
        {hidesBrowsing && (
          <p className="small muted">
            Hidden: your lookups from this browser, and everybody’s checks of their own access. Reads of secrets, changes and errors always show.
          </p>
        )}
      </form>
      <Incomplete reasons={missingNodes(allPages)} />
      <LogStarts pages={allPages} />
      {live && tail.data?.next && (
        <Note kind="warn">
          <span role="status">Live mode shows only the newest {tail.data.records.length} records, so there may be a gap below them.</span>{' '}
          <Button small onPress={follow}>
            Reload the list
          </Button>
        </Note>
      )}
      {isEdited ? (
        <div className="card" role="status">
          <Empty icon="search" title="The filters have changed">
            <p>Press Enter or choose Search to apply them.</p>
          </Empty>
        </div>
      ) : found.error ? (
        <Problem error={found.error} retry={() => void found.refetch()} />
      ) : !found.data ? (
        <Loading what="Searching" />
      ) : (
        <div className="card">
          <div className="card-head small muted">
            <span role="status">
              {shown.length.toLocaleString('en')} {shown.length === 1 ? 'record' : 'records'}
              {held.length > shown.length && `, ${(held.length - shown.length).toLocaleString('en')} hidden`}
              {live && '; new records appear automatically'}
            </span>
            <Sources pages={pages} />
          </div>
          {live && tail.error ? (
            <div className="pad-s">
              <Problem error={tail.error} />
            </div>
          ) : null}
          <Table
            label="Audit records"
            rows={shown}
            id={idOf}
            columns={[
              {
                head: 'Time',
                cell: (r) => (
                  <span className="nowrap">
                    <When at={r.time} />
                  </span>
                ),
              },
              { head: 'Operation', cell: (r) => <Badge kind={r.request.operation === 'delete' ? 'warn' : undefined}>{r.request.operation}</Badge> },
              {
                head: 'Path',
                title: true,
                cell: (r) => (
                  <button type="button" className="link mono" onClick={() => setOpen(r)}>
                    {r.request.namespace?.path}
                    <Name>{r.request.path}</Name>
                  </button>
                ),
              },
              {
                head: 'Who',
                cell: (r) => (
                  <span className="break audit-caller">
                    <Caller of={r} />
                  </span>
                ),
              },
              { head: 'Outcome', cell: (r) => <Outcome of={r} /> },
            ]}
            empty={<NoRecords wasSearched={!!pages[0]?.searched_nodes.length} hasHidden={held.length > 0} hasMore={found.hasNextPage} />}
          />
          {found.hasNextPage && (
            <div className="audit-more">
              <Button busy={found.isFetchingNextPage} onPress={() => void found.fetchNextPage()}>
                Older records
              </Button>
            </div>
          )}
        </div>
      )}
      {open && (
        <Detail
          record={open}
          onClose={() => setOpen(undefined)}
          onRequest={(id) => {
            setOpen(undefined)
            set({ request: id, type: '', from: '', to: '' })
            setSpan('')
          }}
        />
      )}
    </div>
  )
}

function NoRecords({ wasSearched, hasHidden, hasMore }: { wasSearched: boolean; hasHidden: boolean; hasMore: boolean }) {
  if (!wasSearched) return <Empty icon="list" title="No node could be searched" />

  const advice = hasHidden ? 'To see them, clear “Hide routine lookups”.' : 'Choose a longer period or remove a filter.'
  return (
    <Empty icon="list" title={hasHidden ? 'Only routine lookups match' : 'No records match'}>
      <p>{hasMore ? 'Not all records have been searched yet.' : advice}</p>
    </Empty>
  )
}

function Sources({ pages }: { pages: Page[] }) {
  const scanned = pages.reduce((n, p) => n + p.scanned_bytes, 0) // 0 outside the root namespace
  const skipped = pages.reduce((n, p) => n + p.skipped_lines, 0)
  return (
    <span>
      {scanned ? `Read ${bytes(scanned)} from` : 'Searched'} {pages[0]?.searched_nodes.join(', ') || 'no node'}
      {skipped > 0 && `; skipped ${skipped} damaged or oversized ${skipped === 1 ? 'line' : 'lines'}`}
    </span>
  )
}

function Outcome({ of: record }: { of: AuditRecord }) {
  if (record.error) return <Badge kind="bad">{short(record.error)}</Badge>
  if (record.type === 'request') return <Badge>request</Badge>

  const isKvRead = record.request.mount_type === 'kv' && record.request.operation === 'read'
  return isKvRead && foundNothing(record) ? <Badge>not found</Badge> : <Badge kind="good">success</Badge>
}

const short = (error: string) => (/permission denied/.test(error) ? 'denied' : /invalid token/.test(error) ? 'invalid token' : 'failed')

function merge(newer: AuditRecord[], older: AuditRecord[]) {
  const seen = new Set(newer.map(idOf))
  return [...newer, ...older.filter((r) => !seen.has(idOf(r)))]
}
