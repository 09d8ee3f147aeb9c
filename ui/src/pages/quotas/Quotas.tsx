import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { list, read, remove, write } from '../../api/client'
import type { SysLeaseCount, SysRateLimit } from '../../api/generated'
import { useMay } from '../../api/queries'
import type { Fields as Stored } from '../../api/records'
import { type Schema, useRequestSchema } from '../../api/schema'
import { Button, Confirm, Dialog, Empty, Loading, Name, PageHead, Select, Table, TextField, toast } from '../../kit'
import { Fresh, useFresh } from '../../kit/Fresh'
import type { Guard } from '../../kit/guard'
import { ActForm, Loaded, seconds, Tabs } from '../../kit/parts'
import { Fields, SchemaForm } from '../../kit/SchemaForm'
import { type Target, useEdits } from '../../kit/useEdits'

type Kind = 'rate-limit' | 'lease-count'
type Quota = { name: string } & Partial<SysRateLimit> & Partial<SysLeaseCount>

const texts = {
  'rate-limit': {
    one: 'rate limit',
    many: 'Rate limits',
    none: 'A rate limit rejects requests when clients exceed the allowed request rate.',
    fields: ['path', 'rate', 'interval', 'block_interval', 'secondary_rate', 'role', 'inheritable'],
    shown: 3, // the others are folded
  },
  'lease-count': {
    one: 'lease limit',
    many: 'Lease limits',
    none: 'A lease limit keeps one client from filling the storage with tokens and credentials.',
    fields: ['path', 'max_leases', 'role', 'inheritable'],
    shown: 2,
  },
} as const
const groups: Record<string, string> = {
  ip: 'per IP address',
  none: 'all clients of a node together',
  entity_then_ip: 'per entity (per IP address for clients without an entity)',
  entity_then_none: 'per entity (clients without an entity are counted together)',
}

const countedByEachNode = 'Each node counts separately, so three nodes can allow three times the rate.'

/** How much clients may ask for. */
export default function Quotas() {
  const mayConfig = useMay('sys/quotas/config', 'read')
  return (
    <div>
      <PageHead
        title="Quotas"
        about="Quotas limit the request rate and the number of leases. If several quotas of one type match a request, the most specific one applies."
      />
      <Tabs
        label="About quotas"
        tabs={[
          { id: 'rate-limit', label: texts['rate-limit'].many, show: () => <List kind="rate-limit" /> },
          { id: 'lease-count', label: texts['lease-count'].many, show: () => <List kind="lease-count" /> },
          mayConfig && { id: 'config', label: 'Settings', show: () => <Config /> },
        ]}
      />
    </div>
  )
}

function List({ kind }: { kind: Kind }) {
  const client = useQueryClient()
  const found = useQuery({
    queryKey: ['quotas', kind],
    queryFn: async ({ signal }): Promise<Quota[]> =>
      await Promise.all((await list(`sys/quotas/${kind}`, { signal })).map(async (n) => (await read(`sys/quotas/${kind}/${n}`, { signal })).data)),
  })
  const [editing, edit] = useState<Quota | 'new'>()
  const [ending, end] = useState('')
  const may = useMay(`sys/quotas/${kind}/new`, 'update')
  const mayEnd = useMay(`sys/quotas/${kind}/any`, 'delete')
  const changed = () => client.invalidateQueries({ queryKey: ['quotas'] })
  const { one, many, none } = texts[kind]
  return (
    <Loaded of={found}>
      {(data) => (
        <div className="card">
          <div className="card-head">
            <h2>{many}</h2>
            {may && (
              <Button small icon="plus" onPress={() => edit('new')} data-create>
                Add a {one}
              </Button>
            )}
          </div>
          <Table
            label={many}
            rows={data}
            id={(q) => q.name}
            empty={
              <Empty icon="chart" title={`No ${one} yet`}>
                <p>{none}</p>
              </Empty>
            }
            columns={[
              {
                head: 'Name',
                cell: (q) =>
                  may ? (
                    <button type="button" className="link" onClick={() => edit(q)}>
                      <Name>{q.name}</Name>
                    </button>
                  ) : (
                    <span className="break">
                      <Name>{q.name}</Name>
                    </span>
                  ),
              },
              {
                head: 'Limits',
                cell: (q) => (
                  <span>
                    <code className="break">{q.path || 'everything'}</code>
                    {q.role && <span className="muted"> role {q.role}</span>}
                  </span>
                ),
              },
              kind === 'rate-limit'
                ? { head: 'Allows', cell: (q) => `${q.rate} in ${seconds(q.interval ?? 1)} on each node` }
                : { head: 'Leases', cell: (q) => `${q.counter?.toLocaleString('en') ?? 0} of ${q.max_leases?.toLocaleString('en')}` },
              ...(kind === 'rate-limit' ? [{ head: 'Counted', cell: (q: Quota) => groups[q.group_by ?? 'ip'] ?? q.group_by }] : []),
              {
                head: 'Actions',
                hideHead: true,
                right: true,
                cell: (q) => mayEnd && <Button small look="quiet" icon="trash" aria-label={`Delete ${q.name}`} onPress={() => end(q.name)} />,
              },
            ]}
          />
          {editing && <Form kind={kind} quota={editing === 'new' ? undefined : editing} onClose={() => edit(undefined)} onDone={changed} />}
          {ending && (
            <Confirm
              title={`Delete ${ending}?`}
              action="Delete"
              onClose={() => end('')}
              run={(confirmed) => remove(`sys/quotas/${kind}/${ending}`, confirmed).then(changed)}
            >
              The limit no longer applies.
            </Confirm>
          )}
        </div>
      )}
    </Loaded>
  )
}

function Form({ kind, quota, onClose, onDone }: { kind: Kind; quota?: Quota; onClose: () => void; onDone: () => Promise<void> }) {
  const described = useRequestSchema(`/sys/quotas/${kind}/{name}`)
  const [typed, setTyped] = useState('')
  const name = quota?.name ?? typed.trim()
  const edits = useEdits()
  const { one, fields, shown } = texts[kind]
  const path = `sys/quotas/${kind}/${name}` as const

  function formOf(schema: Schema, stored: Stored) {
    const form = edits.of(schema, stored)
    const { values, onChange } = form.props

    async function submit(guard: Guard) {
      if (quota) {
        // A write that narrows the path resets inheritable if it omits it, although the form shows it as set.
        const send: Target<unknown>['send'] = (changes, checked, now) => write(path, { inheritable: Boolean(now.inheritable), ...changes }, checked)
        await form.save(guard, { path, send, refresh: onDone, saved: `${name} saved.` })
      } else {
        await guard.create({ kind: one, under: `sys/quotas/${kind}/`, name }, (checked) => write(path, form.all([...fields, 'group_by']), checked))
        await onDone()
        toast(`${name} saved.`)
      }
      onClose()
    }

    return (
      <ActForm action="Save" cancel={onClose} disabled={!name} onSubmit={submit}>
        {!quota && <TextField label="Name" field="name" value={typed} onChange={setTyped} code autoFocus required />}
        <Fields {...form.props} first={fields.slice(0, shown)} rest={fields.slice(shown)} />
        {kind === 'rate-limit' && (
          <Select
            label="Count requests"
            field="group_by"
            hint={countedByEachNode}
            value={values.group_by || 'ip'}
            onChange={(group_by) => onChange({ ...values, group_by })}
            options={Object.entries(groups).map(([value, label]) => ({ value, label }))}
          />
        )}
      </ActForm>
    )
  }

  return (
    <Dialog title={quota ? quota.name : `Add a ${one}`} onClose={onClose}>
      <Loaded of={described}>{(schema) => (quota ? <Fresh path={path}>{(stored) => formOf(schema, stored)}</Fresh> : formOf(schema, {}))}</Loaded>
    </Dialog>
  )
}

const settings = ['rate_limit_exempt_paths', 'enable_rate_limit_response_headers', 'enable_rate_limit_audit_logging']

function Config() {
  const client = useQueryClient()
  const { data: schema } = useRequestSchema('/sys/quotas/config')
  const found = useFresh({
    queryKey: ['quotas', 'config'],
    queryFn: async ({ signal }) => (await read('sys/quotas/config', { signal })).data as unknown as Record<string, unknown>,
  })
  const edits = useEdits()
  const may = useMay('sys/quotas/config', 'update')
  return (
    <Loaded of={found}>
      {(now) =>
        !schema ? (
          <Loading />
        ) : (
          <div className="card pad">
            <ActForm
              action="Save"
              label="Settings"
              unsaved={edits.dirty}
              disabled={!may || !edits.dirty}
              onSubmit={(guard) =>
                edits.of(schema, now).save(guard, {
                  path: 'sys/quotas/config',
                  send: (changes) => write('sys/quotas/config', changes),
                  refresh: () => client.invalidateQueries({ queryKey: ['quotas', 'config'] }),
                  saved: 'Saved.',
                })
              }
            >
              <SchemaForm {...edits.of(schema, now).props} only={settings} />
            </ActForm>
          </div>
        )
      }
    </Loaded>
  )
}
