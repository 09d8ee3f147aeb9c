import { useQuery } from '@tanstack/react-query'
import { write } from '../../api/client'
import type { SysAliasInfo } from '../../api/generated'
import { mounts } from '../../api/queries'
import { Dialog, Select, TextArea, TextField } from '../../kit'
import { Fresh } from '../../kit/Fresh'
import type { Guard } from '../../kit/guard'
import { ActForm } from '../../kit/parts'
import { type Shape, useEditor } from '../../kit/useEdits'
import { hasAlias, type Of } from './identity'
import { lines, pairs } from './metadata'

type Alias = Partial<SysAliasInfo>

interface Props {
  of: Of
  /** The ID of the entity or group. */
  owner: string
  /** Without it, the form adds one. */
  alias?: Alias
  onClose: () => void
  onDone: () => Promise<void>
}

const shape: Shape<Alias, Record<'name' | 'mount_accessor' | 'custom_metadata', string>> = {
  values: ({ name = '', mount_accessor = '', custom_metadata }) => ({ name, mount_accessor, custom_metadata: lines(custom_metadata) }),
  body: ({ name, mount_accessor, custom_metadata }) => ({
    name: name?.trim(),
    mount_accessor,
    custom_metadata: custom_metadata === undefined ? undefined : pairs(custom_metadata),
  }),
}

/** Adds or changes the name that an entity or group has in an auth method. */
export function AliasDialog(props: Props) {
  const { of, alias, onClose } = props
  const addTitle = of === 'entity' ? 'Add an alias' : 'Group in the auth method'
  return (
    <Dialog title={alias ? `Change ${alias.name}` : addTitle} onClose={onClose}>
      {alias ? <Fresh<Alias> path={`identity/${of}-alias/id/${alias.id}`}>{(stored) => <Form {...props} alias={stored} />}</Fresh> : <Form {...props} />}
    </Dialog>
  )
}

function Form({ of, owner, alias, onClose, onDone }: Props) {
  const { data } = useQuery(mounts)
  // A method that the token may only know of has no accessor.
  const methods = Object.entries(data?.auth ?? {}).flatMap(([label, m]) => (label !== 'token/' && m.accessor ? [{ value: m.accessor, label }] : []))
  const { values, dirty, bind, save } = useEditor(shape, alias ?? { mount_accessor: methods[0]?.value })
  const name = values.name.trim()
  const { mount_accessor } = values

  async function submit(guard: Guard) {
    if (alias) {
      const path = `identity/${of}-alias/id/${alias.id}` as const
      await save(guard, { path, send: (changes, checked) => write(path, changes, checked), refresh: onDone })
    } else {
      const body = { name, mount_accessor, canonical_id: owner, ...(of === 'entity' && { custom_metadata: pairs(values.custom_metadata) }) }
      await guard.create({ kind: 'alias', name, exists: () => hasAlias(of, name, mount_accessor) }, (checked) => write(`identity/${of}-alias`, body, checked))
      await onDone()
    }
    onClose()
  }

  return (
    <ActForm action={alias ? 'Save' : 'Add'} cancel={onClose} disabled={!dirty || !name || !mount_accessor} onSubmit={submit}>
      <Select label="Auth method" {...bind('mount_accessor')} options={methods} />
      <TextField
        label="Name in the auth method"
        hint="For example a username, the UID of a service account, a role ID or a group name."
        {...bind('name')}
        code
      />
      {of === 'entity' && (
        <TextArea label="Alias metadata" hint="key=value, one per line. Policy templates can use this metadata." {...bind('custom_metadata')} rows={2} code />
      )}
    </ActForm>
  )
}
