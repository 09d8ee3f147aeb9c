import { useQuery, useQueryClient } from '@tanstack/react-query'
import { Link, useNavigate } from '@tanstack/react-router'
import { useState } from 'react'
import { write } from '../../api/client'
import { useMay } from '../../api/queries'
import { NameTaken } from '../../api/records'
import { Badge, Button, counted, Dialog, Empty, openFirstRow, PageHead, SearchField, Select, Table, TextField } from '../../kit'
import { ActForm, Loaded, Tabs } from '../../kit/parts'
import { hasName, named, type Of } from './identity'

/** Who callers are, beyond their tokens. */
export default function Identity() {
  const mayEntities = useMay('identity/entity/id', 'list')
  const mayGroups = useMay('identity/group/id', 'list')
  return (
    <div>
      <PageHead
        title="Entities and groups"
        about="An entity represents a person or application across all auth methods. A group assigns its policies to all of its members."
      />
      <Tabs
        label="About identity"
        tabs={[
          mayEntities && { id: 'entity', label: 'Entities', show: () => <List of="entity" /> },
          mayGroups && { id: 'group', label: 'Groups', show: () => <List of="group" /> },
        ]}
      />
    </div>
  )
}

const texts = {
  entity: ['entities', 'An entity is created when a user or application first signs in.'],
  group: ['groups', 'A group assigns policies to its members.'],
} as const

function List({ of }: { of: Of }) {
  const found = useQuery(named(of))
  const [filter, setFilter] = useState('')
  const [creating, create] = useState(false)
  const mayCreate = useMay(`identity/${of}`, 'update')
  const data = found.data ?? []
  const wanted = filter.trim().toLowerCase()
  const rows = data.filter((r) => `${r.name} ${r.id} ${(r.aliases ?? []).map((a) => a.name).join(' ')}`.toLowerCase().includes(wanted))
  return (
    <Loaded of={found}>
      {() => (
        <div className="stack">
          <div className="spread">
            <div className="grow">
              <SearchField label={`Filter ${counted(data.length, of, texts[of][0])}`} value={filter} onChange={setFilter} onKeyDown={openFirstRow} />
            </div>
            {mayCreate && (
              <Button look="primary" icon="plus" onPress={() => create(true)} data-create>
                Create {of}
              </Button>
            )}
          </div>
          <div className="card">
            <Table
              label={texts[of][0]}
              rows={rows.slice(0, 500)}
              id={(r) => r.id}
              empty={
                <Empty icon="people" title={filter ? 'No matches' : `No ${texts[of][0]} yet`}>
                  <p>{texts[of][1]}</p>
                </Empty>
              }
              columns={[
                {
                  head: 'Name',
                  cell: (r) =>
                    of === 'entity' ? (
                      <Link className="break" to="/identity/entity/$id" params={{ id: r.id }}>
                        {r.name}
                      </Link>
                    ) : (
                      <Link className="break" to="/identity/group/$id" params={{ id: r.id }}>
                        {r.name}
                      </Link>
                    ),
                },
                of === 'entity'
                  ? {
                      head: 'Aliases',
                      cell: (r) => (
                        <span className="row">
                          {r.aliases?.map((a) => (
                            <Badge key={a.id}>
                              {a.name} at {a.mount_path}
                            </Badge>
                          ))}
                        </span>
                      ),
                    }
                  : { head: 'Members', cell: (r) => r.num_member_entities ?? 0 },
              ]}
            />
          </div>
          {rows.length > 500 && <p className="small muted">Showing the first 500 of {rows.length.toLocaleString('en')}. Filter to see the others.</p>}
          {creating && <Create of={of} onClose={() => create(false)} />}
        </div>
      )}
    </Loaded>
  )
}

function Create({ of, onClose }: { of: Of; onClose: () => void }) {
  const client = useQueryClient()
  const navigate = useNavigate()
  const [name, setName] = useState('')
  const [type, setType] = useState('internal')
  return (
    <Dialog title={`Create ${of === 'entity' ? 'an entity' : 'a group'}`} onClose={onClose}>
      <ActForm
        action="Create"
        cancel={onClose}
        disabled={!name.trim()}
        onSubmit={async (guard) => {
          const made = await guard.create({ kind: of, name: name.trim(), exists: () => hasName(of, name.trim()) }, (checked) =>
            write(`identity/${of}`, { name: name.trim(), ...(of === 'group' && { type }) }, checked),
          )
          await client.invalidateQueries({ queryKey: ['identity'] })
          if (!made) throw new NameTaken(of, name.trim())
          const { data } = made
          void navigate(of === 'entity' ? { to: '/identity/entity/$id', params: { id: data.id } } : { to: '/identity/group/$id', params: { id: data.id } })
        }}
      >
        <TextField label="Name" value={name} onChange={setName} autoFocus required />
        {of === 'group' && (
          <Select
            label="Kind"
            value={type}
            onChange={setType}
            options={[
              { value: 'internal', label: 'Internal: you choose the members' },
              { value: 'external', label: 'External: an auth method provides the members' },
            ]}
          />
        )}
      </ActForm>
    </Dialog>
  )
}
