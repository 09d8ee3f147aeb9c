import { write } from '../../api/client'
import { Check, Note, TextArea, TextField } from '../../kit'
import type { Guard } from '../../kit/guard'
import PolicyField from '../../kit/PolicyField'
import { ActForm } from '../../kit/parts'
import { namesOf } from '../../kit/policyNames'
import { type Shape, useEditor } from '../../kit/useEdits'
import { type Entity, type Group, isGroup, type Of } from './identity'
import { isGenerated } from './labels'
import { lines, pairs } from './metadata'
import { Pick } from './Pick'

const valuesOf = (it: Entity | Group) => ({
  name: it.name,
  policies: (it.policies ?? []).join('\n'),
  metadata: lines(it.metadata),
  disabled: !isGroup(it) && it.disabled,
  member_entity_ids: isGroup(it) ? (it.member_entity_ids ?? []) : [],
  member_group_ids: isGroup(it) ? (it.member_group_ids ?? []) : [],
})

/** The form of an entity or a group. */
export const identityShape: Shape<Entity | Group, ReturnType<typeof valuesOf>> = {
  values: valuesOf,
  body: ({ name, policies, metadata, ...rest }) => ({
    ...rest,
    name: name?.trim(),
    policies: policies === undefined ? undefined : namesOf(policies),
    metadata: metadata === undefined ? undefined : pairs(metadata),
  }),
}

interface Props {
  of: Of
  it: Entity | Group
  may: boolean
  /** It is the user's own entity, so disabling it would lock them out. */
  isOwn?: boolean
  onDone: () => Promise<void>
}

export function RecordForm({ of, it, may, isOwn, onDone }: Props) {
  const { values, dirty, bind, save } = useEditor(identityShape, it)
  const isInternal = isGroup(it) && it.type === 'internal'
  const path = `identity/${of}/id/${it.id}` as const

  const submit = (guard: Guard) =>
    save(guard, {
      path,
      send: (changes, checked) => write(path, changes, checked),
      refresh: onDone,
      saved: 'Saved. The change takes effect on the next request.',
    })

  return (
    <div className="card pad">
      <ActForm action="Save" label={of} unsaved={dirty} disabled={!may || !dirty || !values.name.trim()} onSubmit={submit}>
        <div className="form-grid">
          <TextField
            label="Name"
            hint={isGenerated(it.name) && 'The server generated this name. Until you change it, the UI shows the login name instead.'}
            {...bind('name')}
          />
          {of === 'group' && <PolicyField label="Policies" hint="These policies apply in addition to a token’s own policies." {...bind('policies')} />}
          <TextArea label="Metadata" hint="key=value, one per line." {...bind('metadata')} rows={2} code />
          {isInternal && <Pick label="Member entities" of="entity" {...bind('member_entity_ids')} disabled={!may} />}
          {isInternal && <Pick label="Member groups" of="group" {...bind('member_group_ids')} without={it.id} disabled={!may} />}
        </div>
        {of === 'entity' && !isOwn && (
          <Check checked={values.disabled} onChange={bind('disabled').onChange}>
            Disabled: its tokens are refused, and it cannot sign in
          </Check>
        )}
        {!may && <Note>{isOwn ? 'Another administrator can change your own settings.' : 'Your token may read this but not change it.'}</Note>}
      </ActForm>
    </div>
  )
}
