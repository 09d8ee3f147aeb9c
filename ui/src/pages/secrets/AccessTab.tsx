import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import type { AccessQuery } from '../../api/access'
import type { Operation } from '../../api/operations'
import { allows, capabilities } from '../../api/queries'
import { Loading, Select } from '../../kit'
import { Explanation } from '../../kit/Explanation'
import { Card } from '../../kit/parts'
import { WhoHasAccess } from '../access/WhoHasAccess'
import { GiveAccess } from '../grant/GiveAccess'
import { at, type Kv } from './kv'

const whoPath = 'sys/access/who'

/** The requests that concern a secret, by label. */
function queriesFor(kv: Kv, path: string): Record<string, AccessQuery> {
  const byName = (capability: Operation, name = path): AccessQuery => ({ path: kv.mount + name, capability, path_type: 'kv' })
  const byApiPath = (capability: Operation, apiPath: string): AccessQuery => ({ path: apiPath, capability, path_type: 'api' })
  return {
    read: byName('read'),
    create: byName('create'),
    update: byName('update'),
    ...(kv.v2 && { patch: byName('patch') }),
    delete: byName('delete'),
    recover: byName('recover'),
    subscribe: byName('subscribe'),
    'list its folder': byName('list', path.slice(0, path.lastIndexOf('/') + 1)),
    ...(kv.v2 && {
      'read metadata': byApiPath('read', at.metadata(kv, path)),
      'update metadata': byApiPath('update', at.metadata(kv, path)),
      'delete a version': byApiPath('update', at.action(kv, 'delete', path)),
      'destroy a version': byApiPath('update', at.action(kv, 'destroy', path)),
      'delete all versions': byApiPath('delete', at.metadata(kv, path)),
    }),
  }
}

const overview = 'read, write or delete'

/** The requests that tell viewers from editors. Each costs a report. */
function overviewOf(kv: Kv, queries: Record<string, AccessQuery>) {
  const labels = ['read', 'update', 'patch', 'delete', 'destroy a version', 'delete all versions']
  const actionOf = (label: string) => (label === 'delete' && !kv.v2 ? 'delete permanently' : label)
  return Object.fromEntries(Object.entries(queries).flatMap(([label, query]) => (labels.includes(label) ? [[actionOf(label), query]] : [])))
}

/** Who has access to a secret. Users who may not see that get their own access. */
export function AccessTab({ kv, path }: { kv: Kv; path: string }) {
  const [selected, select] = useState(overview)
  const { data: granted, isPending } = useQuery(capabilities([whoPath]))
  const queries = queriesFor(kv, path)
  const query = queries[selected] ?? queries.read
  const mayList = allows(granted?.[whoPath], 'read', 'sudo')
  const choices = [...(mayList ? [overview] : []), ...Object.keys(queries)]
  if (isPending || !query) return <Loading />
  return (
    <div className="stack">
      <div className="spread" style={{ alignItems: 'flex-end' }}>
        <Select
          label="Capability"
          value={choices.includes(selected) ? selected : 'read'}
          onChange={select}
          options={choices.map((value) => ({ value, label: value }))}
        />
        <GiveAccess kv={kv} path={path} />
      </div>
      {mayList ? (
        <WhoHasAccess actions={selected === overview ? overviewOf(kv, queries) : { [selected]: query }} />
      ) : (
        <Card title="Your access">
          <Explanation query={query} />
          <p className="muted">
            To see who else has access, you need <code>read</code> and <code>sudo</code> on <code>{whoPath}</code>.
          </p>
        </Card>
      )}
    </div>
  )
}
