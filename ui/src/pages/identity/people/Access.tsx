import { useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { write } from '../../../api/client'
import { useMay } from '../../../api/queries'
import { Button, Dialog, Loading, Table } from '../../../kit'
import { Fresh } from '../../../kit/Fresh'
import type { Guard } from '../../../kit/guard'
import PolicyField from '../../../kit/PolicyField'
import { ActForm, Card } from '../../../kit/parts'
import { useEditor } from '../../../kit/useEdits'
import type { Entity } from '../identity'
import { identityShape } from '../RecordForm'
import { HeldPolicy } from './HeldPolicy'
import { externalLogins, mountName, type Person } from './person'
import { usePolicies } from './usePolicies'

export function Access({ person }: { person: Person }) {
  const [isEditing, setEditing] = useState(false)
  const mayEdit = useMay(person.entity ? `identity/entity/id/${person.entity.id}` : '', 'update')
  const { rows, isPending, isIncomplete } = usePolicies(person)
  const external = externalLogins(person.logins).map(mountName)

  return (
    <Card
      title="Access"
      flush
      actions={
        mayEdit && (
          <Button small onPress={() => setEditing(true)}>
            Edit policies
          </Button>
        )
      }
    >
      {isPending ? (
        <Loading />
      ) : (
        <Table
          label="Access"
          rows={rows}
          id={([policy]) => policy}
          empty={<p className="card-body muted">No assigned policies found.</p>}
          columns={[
            { head: 'Policy', cell: ([policy]) => <HeldPolicy name={policy} /> },
            { head: 'From', cell: ([, sources]) => <span className="break">{sources.join(' · ')}</span> },
          ]}
        />
      )}
      {isIncomplete && <p className="list-bar">This list is incomplete: a login or group could not be read.</p>}
      {external.length > 0 && <p className="list-bar small muted">Signing in with {external.join(' or ')} can add policies.</p>}
      {isEditing && person.entity && (
        <Dialog title="Edit policies" onClose={() => setEditing(false)}>
          <Fresh<Entity> path={`identity/entity/id/${person.entity.id}`}>
            {(entity) => <EditPolicies entity={entity} onClose={() => setEditing(false)} />}
          </Fresh>
        </Dialog>
      )}
    </Card>
  )
}

function EditPolicies({ entity, onClose }: { entity: Entity; onClose: () => void }) {
  const client = useQueryClient()
  const { bind, save } = useEditor(identityShape, entity)
  const path = `identity/entity/id/${entity.id}` as const

  async function submit(guard: Guard) {
    await save(guard, { path, send: (changes, checked) => write(path, changes, checked), refresh: () => client.invalidateQueries({ queryKey: ['identity'] }) })
    onClose()
  }

  return (
    <ActForm action="Save" cancel={onClose} onSubmit={submit}>
      <PolicyField label="Policies" hint="These apply at once, in addition to those of logins and groups." {...bind('policies')} />
    </ActForm>
  )
}
