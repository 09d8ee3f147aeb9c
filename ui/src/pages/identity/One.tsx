import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useNavigate, useParams } from '@tanstack/react-router'
import { useState } from 'react'
import { remove, write } from '../../api/client'
import { isMissing } from '../../api/errors'
import type { SysAliasInfo } from '../../api/generated'
import { mounts, useMay } from '../../api/queries'
import { reread } from '../../api/records'
import { Badge, Button, Check, Confirm, Dialog, Empty, Name, Note, PageHead, Select, Table, TextArea, TextField, toast } from '../../kit'
import { differing } from '../../kit/fields'
import PolicyField from '../../kit/PolicyField'
import { ActForm, Card, Facts, Loaded, Trail } from '../../kit/parts'
import { namesOf } from '../../kit/policyNames'
import { When } from '../../kit/When'
import { type Entity, type Group, hasAlias, isGroup, lines, type Of, one, pairs } from './identity'
import { isGenerated, labelOf } from './labels'
import { Pick } from './Pick'
import { PersonPage } from './people/PersonPage'

export function EntityPage() {
  return <One of="entity" />
}
export function GroupPage() {
  return <One of="group" />
}

function One({ of }: { of: Of }) {
  const { id = '' } = useParams({ strict: false })
  const found = useQuery({ ...one(of, id), refetchOnWindowFocus: false })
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
  const mayDelete = useMay(path, 'delete')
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
        <Form of={of} it={it} may={may} onDone={changed} />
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
        <Form of={of} it={it} may={may} onDone={changed} />
        {it.type === 'external' && <GroupAlias it={it} may={may} onDone={changed} />}
      </div>
    </div>
  )
}

function Form({ of, it, may, onDone }: { of: Of; it: Entity | Group; may: boolean; onDone: () => Promise<void> }) {
  const [name, setName] = useState(it.name)
  const [policies, setPolicies] = useState((it.policies ?? []).join('\n'))
  const [metadata, setMetadata] = useState(lines(it.metadata))
  const [disabled, setDisabled] = useState(!isGroup(it) && it.disabled)
  const [entities, setEntities] = useState(isGroup(it) ? (it.member_entity_ids ?? []) : [])
  const [groups, setGroups] = useState(isGroup(it) ? (it.member_group_ids ?? []) : [])
  const internal = isGroup(it) && it.type === 'internal'
  const typed = { name, policies, metadata, disabled, member_entity_ids: entities, member_group_ids: groups }
  const [saved, setSaved] = useState(typed)
  const changes: Partial<typeof typed> = differing(typed, saved)
  const body = () => ({
    ...changes,
    name: changes.name?.trim(),
    policies: changes.policies === undefined ? undefined : namesOf(policies),
    metadata: changes.metadata === undefined ? undefined : pairs(metadata),
  })
  return (
    <div className="card pad">
      <ActForm
        action="Save"
        label={of}
        unsaved={Object.keys(changes).length > 0}
        disabled={!may || !name.trim()}
        onSubmit={async () => {
          const path = `identity/${of}/id/${it.id}` as const
          await write(path, body(), (await reread(path)).checked)
          setSaved(typed)
          await onDone()
          toast('Saved. The change takes effect on the next request.')
        }}
      >
        <div className="form-grid">
          <TextField
            label="Name"
            field="name"
            hint={isGenerated(it.name) && 'The server generated this name. Until you change it, the UI shows the login name instead.'}
            value={name}
            onChange={setName}
          />
          {of === 'group' && (
            <PolicyField
              label="Policies"
              field="policies"
              hint="These policies apply in addition to a token’s own policies."
              value={policies}
              onChange={setPolicies}
            />
          )}
          <TextArea label="Metadata" field="metadata" hint="key=value, one per line." value={metadata} onChange={setMetadata} rows={2} code />
          {internal && <Pick label="Member entities" field="member_entity_ids" of="entity" value={entities} onChange={setEntities} disabled={!may} />}
          {internal && <Pick label="Member groups" field="member_group_ids" of="group" value={groups} onChange={setGroups} without={it.id} disabled={!may} />}
        </div>
        {of === 'entity' && (
          <Check checked={disabled} onChange={setDisabled}>
            Disabled: its tokens are refused, and it cannot sign in
          </Check>
        )}
        {!may && <Note>Your token may read this but not change it.</Note>}
      </ActForm>
    </div>
  )
}

/** An alias to add, or one that is there: whom a method's logins are of. */
function AliasForm({
  of,
  it,
  alias,
  onClose,
  onDone,
}: {
  of: Of
  it: Entity | Group
  alias?: Partial<SysAliasInfo>
  onClose: () => void
  onDone: () => Promise<void>
}) {
  const { data } = useQuery(mounts)
  const [name, setName] = useState(alias?.name ?? '')
  const [chosen, setChosen] = useState(alias?.mount_accessor ?? '')
  const [metadata, setMetadata] = useState(lines(alias?.custom_metadata ?? null))
  const methods = Object.entries(data?.auth ?? {}).flatMap(([label, m]) => (label !== 'token/' && m.accessor ? [{ value: m.accessor, label }] : [])) // of a method that one may only know of, nothing is told
  const accessor = chosen || methods[0]?.value || ''
  const typed = { name, accessor, metadata }
  const [before] = useState(typed)
  return (
    <Dialog title={alias ? `Change ${alias.name}` : of === 'entity' ? 'Add an alias' : 'Group in the auth method'} onClose={onClose}>
      <ActForm
        action={alias ? 'Save' : 'Add'}
        cancel={onClose}
        disabled={!name.trim() || !accessor}
        onSubmit={async (guard) => {
          const changes: Partial<typeof typed> = alias ? differing(typed, before) : typed
          const body = {
            name: changes.name?.trim(),
            mount_accessor: changes.accessor,
            ...(of === 'entity' && changes.metadata !== undefined && { custom_metadata: pairs(metadata) }),
          }
          if (alias) {
            const path = `identity/${of}-alias/id/${alias.id}` as const
            await write(path, body, (await reread(path)).checked)
          } else {
            await guard.create({ kind: 'alias', name: name.trim(), exists: () => hasAlias(of, name.trim(), accessor) }, (checked) =>
              write(`identity/${of}-alias`, { ...body, canonical_id: it.id }, checked),
            )
          }
          await onDone()
          onClose()
        }}
      >
        <Select label="Auth method" field="mount_accessor" value={accessor} onChange={setChosen} options={methods} />
        <TextField
          label="Name in the auth method"
          field="name"
          hint="For example a username, the UID of a service account, a role ID or a group name."
          value={name}
          onChange={setName}
          code
        />
        {of === 'entity' && (
          <TextArea
            label="Alias metadata"
            field="custom_metadata"
            hint="key=value, one per line. Policy templates can use this metadata."
            value={metadata}
            onChange={setMetadata}
            rows={2}
            code
          />
        )}
      </ActForm>
    </Dialog>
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
          { head: 'Metadata', cell: (a) => <span className="muted break">{lines(a.custom_metadata ?? null).replaceAll('\n', ', ')}</span> },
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
      {open && <AliasForm of="entity" it={it} alias={open === 'new' ? undefined : open} onClose={() => setOpen(undefined)} onDone={onDone} />}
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
      {ask === 'change' && <AliasForm of="group" it={it} alias={alias} onClose={() => setAsk(undefined)} onDone={onDone} />}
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
