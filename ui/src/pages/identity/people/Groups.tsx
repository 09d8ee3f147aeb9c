import { useQueries, useQuery, useQueryClient } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { useState } from 'react'
import { useMay } from '../../../api/queries'
import { Button, Dialog } from '../../../kit'
import { Fresh } from '../../../kit/Fresh'
import { ActForm, Card } from '../../../kit/parts'
import { type Entity, named } from '../identity'
import { Pick } from '../Pick'
import { changedGroups, checkGroups, groupOf, setMember } from './membership'
import { runSteps } from './steps'

function useGroupName() {
  const { data } = useQuery({ ...named('group'), enabled: useMay('identity/group/id', 'list') })
  return (id: string) => data?.find((group) => group.id === id)?.name ?? id
}

export function Groups({ entity }: { entity: Entity }) {
  const [isEditing, setEditing] = useState(false)
  const mayEdit = useMay('identity/group/id/any', 'read', 'update')
  const groups = useQueries({ queries: entity.group_ids.map(groupOf) })
  const nameOf = useGroupName()

  return (
    <Card
      title="Groups"
      actions={
        mayEdit && (
          <Button small onPress={() => setEditing(true)}>
            Edit groups
          </Button>
        )
      }
    >
      <p className="break">
        {groups.length === 0 && <span className="muted">Not in any group.</span>}
        {entity.group_ids.map((id, i) => (
          <span key={id}>
            {i > 0 && ', '}
            {groups[i]?.data ? (
              <Link to="/identity/group/$id" params={{ id }}>
                {groups[i].data.name}
              </Link>
            ) : (
              nameOf(id)
            )}
            {entity.inherited_group_ids.includes(id) && <span className="muted"> (inherited)</span>}
          </span>
        ))}
      </p>
      {isEditing && (
        <Dialog title="Edit groups" onClose={() => setEditing(false)}>
          <Fresh<Entity> path={`identity/entity/id/${entity.id}`}>{(stored) => <EditGroups entity={stored} onClose={() => setEditing(false)} />}</Fresh>
        </Dialog>
      )}
    </Card>
  )
}

/** Membership is stored in each group, so this changes only the groups that the user added or removed. */
function EditGroups({ entity, onClose }: { entity: Entity; onClose: () => void }) {
  const client = useQueryClient()
  const nameOf = useGroupName()
  const [saved, setSaved] = useState(entity.direct_group_ids)
  const [chosen, setChosen] = useState(saved)

  async function update(id: string) {
    const isMember = chosen.includes(id)
    await setMember(id, entity.id, isMember)
    setSaved((ids) => (isMember ? [...ids, id] : ids.filter((other) => other !== id)))
  }

  async function save() {
    const changed = changedGroups(saved, chosen)
    await checkGroups(client, changed)
    try {
      await runSteps(changed.map((id) => [`update ${nameOf(id)}`, () => update(id)]))
    } finally {
      await client.invalidateQueries({ queryKey: ['identity'] })
    }
    onClose()
  }

  return (
    <ActForm action="Save" cancel={onClose} onSubmit={save}>
      <Pick label="Groups" of="group" value={chosen} onChange={setChosen} />
    </ActForm>
  )
}
