import { useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { writeIn } from '../../api/client'
import { withHints } from '../../api/schema'
import { Dialog, TextField, toast } from '../../kit'
import type { Guard } from '../../kit/guard'
import { ActForm } from '../../kit/parts'
import { Fields, type Values } from '../../kit/SchemaForm'
import { useEdits } from '../../kit/useEdits'
import { keyHints } from './hints'

const schema = withHints(
  {
    properties: {
      type: { type: 'string', default: 'aes256-gcm96' },
      key_size: { type: 'integer', default: 32 },
      auto_rotate_period: { type: 'string', format: 'duration' },
      derived: { type: 'boolean' },
      convergent_encryption: { type: 'boolean' },
      exportable: { type: 'boolean' },
      allow_plaintext_backup: { type: 'boolean' },
    },
  },
  keyHints,
)

/** The optional fields that apply to the chosen type. */
function optionsFor({ type = '', derived }: Values) {
  const symmetric = /^(aes|chacha)/.test(type)
  return [
    type === 'hmac' && 'key_size',
    'auto_rotate_period',
    (symmetric || type === 'ed25519') && 'derived',
    symmetric && derived === 'true' && 'convergent_encryption',
    'exportable',
    'allow_plaintext_backup',
  ].filter((field) => field !== false)
}

export function CreateKey({ mount, onClose }: { mount: string; onClose: () => void }) {
  const client = useQueryClient()
  const [typed, setName] = useState('')
  const name = typed.trim()
  const form = useEdits().of(schema, {})
  const options = optionsFor(form.props.values)
  const create = async (guard: Guard) => {
    const body = form.all(['type', ...options])
    await guard.create({ kind: 'key', under: `${mount}keys/`, name }, (checked) => writeIn('transit', mount, `keys/${name}`, body, checked))
    await client.invalidateQueries({ queryKey: ['transit', mount] })
    toast(`${name} created.`)
    onClose()
  }
  return (
    <Dialog title="Create a key" onClose={onClose}>
      <ActForm action="Create" cancel={onClose} disabled={!name} onSubmit={create}>
        <TextField label="Name" field="name" value={typed} onChange={setName} code autoFocus required />
        <Fields {...form.props} first={['type']} rest={options} />
      </ActForm>
    </Dialog>
  )
}
