import { useQueryClient } from '@tanstack/react-query'
import { writeIn } from '../../api/client'
import { type Schema, withHints } from '../../api/schema'
import { useFresh } from '../../kit/Fresh'
import type { Guard } from '../../kit/guard'
import { ActForm, Loaded } from '../../kit/parts'
import { current, Fields, type Values } from '../../kit/SchemaForm'
import { Described } from '../../kit/Settings'
import { useEdits } from '../../kit/useEdits'
import { useCommands } from '../engines/commands'
import { keyHints } from './hints'
import { type Key, key } from './transit'

const first = ['auto_rotate_period', 'deletion_allowed', 'min_decryption_version', 'min_encryption_version']
/** The server never turns these off again. */
const permanent = ['exportable', 'allow_plaintext_backup'] as const

/** The consequences of saving `values` that the user must confirm. */
function risks(values: Values, info: Key) {
  const oldest = Number(values.min_decryption_version)
  return [
    oldest > info.min_decryption_version && `Key versions below ${oldest} will no longer decrypt data or verify signatures.`,
    values.exportable === 'true' && !info.exportable && 'The key becomes exportable. This cannot be undone.',
    values.allow_plaintext_backup === 'true' && !info.allow_plaintext_backup && 'Unencrypted backups of the key will be allowed. This cannot be undone.',
  ].filter(Boolean)
}

export function KeyConfig({ mount, info }: { mount: string; info: Key }) {
  const found = useFresh(key(mount, info.name))
  const command = useCommands(mount).write(`keys/${info.name}/config`, '…')
  return (
    <Described at={`/${mount}keys/{name}/config`} command={command}>
      {(schema) => <Loaded of={found}>{(stored) => <Form mount={mount} info={stored} schema={schema} />}</Loaded>}
    </Described>
  )
}

function Form({ mount, info, schema }: { mount: string; info: Key; schema: Schema }) {
  const client = useQueryClient()
  const edits = useEdits()
  const form = edits.of(withHints(schema, keyHints), info)
  const hidden = ['name', ...first, ...permanent.filter((field) => info[field])]
  const rest = current(schema).filter((field) => !hidden.includes(field))
  const save = async (guard: Guard) => {
    const text = risks(form.props.values, info).join(' ')
    if (text) await guard.confirm({ title: `Change ${info.name}?`, text, action: 'Save' })
    await form.save(guard, {
      path: `${mount}keys/${info.name}`,
      send: (changes) => writeIn('transit', mount, `keys/${info.name}/config`, changes),
      refresh: () => client.invalidateQueries({ queryKey: ['transit', mount] }),
      saved: 'Saved.',
    })
  }
  return (
    <div className="card pad">
      <ActForm action="Save" unsaved={edits.dirty} disabled={!edits.dirty} onSubmit={save}>
        <Fields {...form.props} first={first} rest={rest} />
      </ActForm>
    </div>
  )
}
