import { useQueryClient } from '@tanstack/react-query'
import { useNavigate, useParams } from '@tanstack/react-router'
import { useState } from 'react'
import { remove, write } from '../../api/client'
import { isMissing } from '../../api/errors'
import type { SysAliasInfo } from '../../api/generated'
import { useMay, useSession } from '../../api/queries'
import { Badge, Button, Confirm, Dialog, Empty, Name, PageHead, Table, toast } from '../../kit'
import { useFresh } from '../../kit/Fresh'
import { ActForm, Card, Facts, Loaded, Trail } from '../../kit/parts'
import { When } from '../../kit/When'
import { AliasDialog } from './AliasDialog'
import { type Entity, type Group, isGroup, type Of, one } from './identity'
import { labelOf } from './labels'
import { inOneLine } from './metadata'
import { Pick } from './Pick'
import { PersonPage } from './people/PersonPage'
import { RecordForm } from './RecordForm'

export function EntityPage() {
  return <One of="entity" />
}
export function GroupPage() {
  return <One of="group" />
}

function One({ of }: { of: Of }) {
  const { id = '' } = useParams({ strict: false })
  const found = useFresh(one(of, id))
  if (isMissing(found.error))
    return (
      <Empty icon="people" title={`There is no such ${of}`}>
        <p>It may have been deleted or merged.</p>
      </Empty>
    )
  return <Loaded of={found}>{(it) => <Shown key={id} of={of} it={it} />}</Loaded>
}

function Shown({ of, it }: { of: Of; it: Entity | Group }) {
  const client = useQueryClient()
  const navigate = useNavigate()
  const path = `identity/${of}/id/${it.id}`
  const may = useMay(path, 'update')
  const state = useSession()
  const isOwn = state.kind !== 'out' && state.who.entity === it.id
  const mayDelete = useMay(path, 'delete') && !isOwn
  const mayMerge = useMay('identity/entity/merge', 'update')
  const [ask, setAsk] = useState<'delete' | 'merge'>()
  const changed = () => client.invalidateQueries({ queryKey: ['identity'] })

  const actions = (
    <>
      {of === 'entity' && mayMerge && <Button onPress={() => setAsk('merge')}>Merge entities into this one…</Button>}
      {mayDelete && (
        <Button icon="trash" onPress={() => setAsk('delete')}>
          Delete
        </Button>
      )}
      {ask === 'delete' && (
        <Confirm
          title={`Delete ${labelOf(it)}?`}
          action="Delete"
          typed={labelOf(it)}
          onClose={() => setAsk(undefined)}
          run={async (confirmed) => {
            await remove(path, confirmed)
            await client.invalidateQueries({ queryKey: ['identity'], refetchType: 'none' })
            void navigate({ to: '/identity', ignoreBlocker: true })
          }}
        >
          {of === 'entity'
            ? 'Its logins keep working. The next sign-in creates a new entity, without this one’s policies, groups, second factors or block. To keep somebody out, disable or remove them instead.'
            : 'Members lose the group’s policies on their next request.'}
        </Confirm>
      )}
      {ask === 'merge' && !isGroup(it) && <Merge into={it} onClose={() => setAsk(undefined)} onDone={changed} />}
    </>
  )

  if (!isGroup(it)) {
    const settings = (
      <div className="stack">
        <RecordForm of={of} it={it} may={may} isOwn={isOwn} onDone={changed} />
        <EntityAliases it={it} may={may} onDone={changed} />
        <Card title="Entity">
          <Facts
            of={[
              ['ID', <code>{it.id}</code>],
              ['Created', <When at={it.creation_time} />],
              ['Merged from', it.merged_entity_ids?.join(', ')],
            ]}
          />
        </Card>
        <div className="row">{actions}</div>
      </div>
    )
    return <PersonPage person={{ label: labelOf(it), logins: it.aliases, entity: it }} settings={settings} />
  }

  return (
    <div>
      <PageHead
        above={<Trail steps={[{ label: 'Groups', link: { to: '/identity', search: { tab: 'group' } } }]} />}
        title={labelOf(it)}
        about={
          <span className="row">
            <Badge>{it.type}</Badge>
            <code>{it.id}</code>
          </span>
        }
      >
        {actions}
      </PageHead>
      <div className="stack">
        <RecordForm of={of} it={it} may={may} onDone={changed} />
        {it.type === 'external' && <GroupAlias it={it} may={may} onDone={changed} />}
      </div>
    </div>
  )
}

function EntityAliases({ it, may, onDone }: { it: Entity; may: boolean; onDone: () => Promise<void> }) {
  const [open, setOpen] = useState<SysAliasInfo | 'new'>()
  const [ending, end] = useState<SysAliasInfo>()
  return (
    <Card
      title="Aliases"
      flush
      actions={
        may && (
          <Button small icon="plus" onPress={() => setOpen('new')}>
            Add an alias
          </Button>
        )
      }
    >
      <Table
        label="Aliases"
        rows={it.aliases ?? []}
        id={(a) => a.id}
        empty={<p className="card-body muted">No aliases yet.</p>}
        columns={[
          {
            head: 'Name',
            cell: (a) => (
              <span className="break">
                <Name>{a.name}</Name>
              </span>
            ),
          },
          { head: 'Auth method', cell: (a) => <code>{a.mount_path}</code> },
          { head: 'Type', cell: (a) => a.mount_type },
          { head: 'Metadata', cell: (a) => <span className="muted break">{inOneLine(a.custom_metadata)}</span> },
          {
            head: 'Actions',
            hideHead: true,
            right: true,
            cell: (a) =>
              may && (
                <>
                  <Button small look="quiet" icon="edit" aria-label={`Change ${a.name}`} onPress={() => setOpen(a)} />
                  <Button small look="quiet" icon="trash" aria-label={`Remove ${a.name}`} onPress={() => end(a)} />
                </>
              ),
          },
        ]}
      />
      {open && <AliasDialog of="entity" owner={it.id} alias={open === 'new' ? undefined : open} onClose={() => setOpen(undefined)} onDone={onDone} />}
      {ending && (
        <Confirm
          title={`Remove ${ending.name}?`}
          action="Remove"
          onClose={() => end(undefined)}
          run={(confirmed) => remove(`identity/entity-alias/id/${ending.id}`, confirmed).then(onDone)}
        >
          The next sign-in with this name creates a new entity.
        </Confirm>
      )}
    </Card>
  )
}

function GroupAlias({ it, may, onDone }: { it: Group; may: boolean; onDone: () => Promise<void> }) {
  const [ask, setAsk] = useState<'change' | 'remove'>()
  const alias = it.alias?.id ? it.alias : undefined
  return (
    <Card
      title="Group in the auth method"
      actions={
        may && (
          <>
            <Button small onPress={() => setAsk('change')}>
              {alias ? 'Change' : 'Set'}
            </Button>
            {alias && (
              <Button small onPress={() => setAsk('remove')}>
                Remove
              </Button>
            )}
          </>
        )
      }
    >
      {alias ? (
        <Facts
          of={[
            ['Name', alias.name],
            ['Auth method', alias.mount_path && <code>{alias.mount_path}</code>],
          ]}
        />
      ) : (
        <p className="muted">
          An external group gets its members from a group that an auth method reports, such as an LDAP group. Choose the method and one of its groups.
        </p>
      )}
      {ask === 'change' && <AliasDialog of="group" owner={it.id} alias={alias} onClose={() => setAsk(undefined)} onDone={onDone} />}
      {ask === 'remove' && alias && (
        <Confirm
          title={`Remove ${alias.name}?`}
          action="Remove"
          onClose={() => setAsk(undefined)}
          run={(confirmed) => remove(`identity/group-alias/id/${alias.id}`, confirmed).then(onDone)}
        >
          Members lose their membership of this group at their next sign-in.
        </Confirm>
      )}
    </Card>
  )
}

function Merge({ into, onClose, onDone }: { into: Entity; onClose: () => void; onDone: () => Promise<void> }) {
  const [from, setFrom] = useState<string[]>([])
  return (
    <Dialog title={`Merge into ${labelOf(into)}`} onClose={onClose}>
      <ActForm
        action="Merge"
        look="danger"
        cancel={onClose}
        disabled={from.length === 0}
        onSubmit={async (guard) => {
          const confirmed = await guard.confirm({
            title: `Merge ${from.length} ${from.length === 1 ? 'entity' : 'entities'} into ${labelOf(into)}?`,
            text: 'The entities that you selected are deleted, along with their policies and metadata. This cannot be undone.',
            action: 'Merge',
          })
          await write('identity/entity/merge', { to_entity_id: into.id, from_entity_ids: from }, confirmed)
          await onDone()
          toast('Merged.')
          onClose()
        }}
      >
        <p className="muted">
          The selected entities are deleted, and their aliases and group memberships move to this entity. The policies of the deleted entities are not copied.
        </p>
        <Pick label="Entities to merge" field="from_entity_ids" of="entity" value={from} onChange={setFrom} without={into.id} />
      </ActForm>
    </Dialog>
  )
}
