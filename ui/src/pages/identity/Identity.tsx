import { useQuery, useQueryClient } from '@tanstack/react-query'
import { Link, useNavigate } from '@tanstack/react-router'
import { useState } from 'react'
import { write } from '../../api/client'
import { useMay } from '../../api/queries'
import { NameTaken } from '../../api/records'
import { Button, counted, Dialog, Empty, Name, PageHead, Select, TextField } from '../../kit'
import { ActForm, Card, Loaded, Tabs } from '../../kit/parts'
import { FilteredTable } from '../lists/FilteredTable'
import { Tags } from '../lists/Tags'
import { hasName, named, type Of } from './identity'
import { People } from './people/People'

/** Who callers are, beyond their tokens. */
export default function Identity() {
  const mayEntities = useMay('identity/entity/id', 'list')
  const mayGroups = useMay('identity/group/id', 'list')
  return (
    <div>
      <PageHead title="People" about="Who can sign in, and what they can access. Applications and JWT or certificate logins are under Entities." />
      <Tabs
        label="About identity"
        tabs={[
          mayEntities && { id: 'people', label: 'People', show: () => <People /> },
          mayGroups && { id: 'group', label: 'Groups', show: () => <List of="group" /> },
          mayEntities && { id: 'entity', label: 'Entities', show: () => <List of="entity" /> },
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
  const [creating, create] = useState(false)
  const mayCreate = useMay(`identity/${of}`, 'update')
  const [many, about] = texts[of]
  const createButton = (
    <Button small look="primary" icon="plus" onPress={() => create(true)} data-create>
      Create {of}
    </Button>
  )
  return (
    <Loaded of={found}>
      {(rows) => (
        <Card title={counted(rows.length, of, many)} flush actions={mayCreate && createButton}>
          <FilteredTable
            label={many}
            one={of}
            minRowsToFilter={0}
            rows={rows}
            id={(r) => r.id}
            text={(r) => [r.label, r.name, r.id, ...(r.aliases ?? []).map((a) => a.name)].join(' ')}
            empty={
              <Empty icon="people" title={`No ${many} yet`}>
                <p>{about}</p>
              </Empty>
            }
            columns={[
              {
                head: 'Name',
                cell: (r) => (
                  <Link className="break" to={`/identity/${of}/$id`} params={{ id: r.id }}>
                    <Name>{r.label}</Name>
                  </Link>
                ),
              },
              of === 'entity'
                ? { head: 'Aliases', cell: (r) => <Tags values={(r.aliases ?? []).map((a) => `${a.name} at ${a.mount_path || 'a disabled method'}`)} /> }
                : { head: 'Members', cell: (r) => r.num_member_entities ?? 0 },
            ]}
          />
          {creating && <Create of={of} onClose={() => create(false)} />}
        </Card>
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
        <TextField label="Name" field="name" value={name} onChange={setName} autoFocus required />
        {of === 'group' && (
          <Select
            label="Kind"
            field="type"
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
