import { useQueryClient } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { useState } from 'react'
import { writeIn } from '../../api/client'
import type { TotpMade } from '../../api/generated'
import { PageHead, Segments, TextField, toast } from '../../kit'
import type { Guard } from '../../kit/guard'
import { ActForm } from '../../kit/parts'
import { Fields } from '../../kit/SchemaForm'
import { useEdits } from '../../kit/useEdits'
import { FieldError } from '../../kit/wrong'
import { EngineTrail } from '../engines/RecordPage'
import { engineKey, pageLink } from '../engines/records'
import { Enrollment } from './Enrollment'
import { forms, type Source } from './forms'
import { keys } from './keys'

/** Creates a key. A generated one is shown once, before its page opens. */
export function CreateKey({ mount }: { mount: string }) {
  const client = useQueryClient()
  const navigate = useNavigate()
  const [generated, setGenerated] = useState<{ name: string; key: TotpMade }>()
  const open = (name: string) => void navigate({ ...pageLink(mount, `${keys.id}/${name}`), ignoreBlocker: true })
  const created = (name: string, key?: TotpMade | null) => {
    void client.invalidateQueries({ queryKey: engineKey(mount) })
    toast(`${name} created.`)
    if (key?.url) setGenerated({ name, key })
    else open(name)
  }
  return (
    <div>
      <PageHead above={<EngineTrail mount={mount} />} title={generated?.name ?? 'Create a key'} about={generated ? 'Key' : keys.about} />
      {generated ? <Enrollment of={generated.key} onDone={() => open(generated.name)} /> : <KeyForm mount={mount} onCreated={created} />}
    </div>
  )
}

const sources: { value: Source; label: string }[] = [
  { value: 'generate', label: 'Generate' },
  { value: 'import', label: 'Import' },
]

function KeyForm({ mount, onCreated }: { mount: string; onCreated: (name: string, key?: TotpMade | null) => void }) {
  const [source, setSource] = useState<Source>('generate')
  const [typedName, setName] = useState('')
  const edits = useEdits()
  const { schema, first } = forms[source]
  const form = edits.of(schema, {})
  const fields = Object.keys(schema.properties)
  const name = typedName.trim()
  const body = () => {
    if (source === 'generate') return { ...form.all(fields), generate: true }
    const text = form.props.values.key?.trim()
    if (!text) throw new FieldError('key', 'Enter the URL or the secret.')
    return { ...form.all(fields.filter((f) => f !== 'key')), ...(text.includes(':') ? { url: text } : { key: text }) }
  }
  const create = async (guard: Guard) => {
    const sent = body()
    const record = { kind: keys.one, under: `${mount}${keys.id}/`, name }
    const response = await guard.create(record, (checked) => writeIn('totp', mount, `keys/${name}`, sent, checked))
    onCreated(name, response?.data)
  }
  return (
    <div className="card pad">
      <ActForm action="Create" label="key" unsaved={edits.dirty || !!name} disabled={!name} onSubmit={create}>
        <div>
          <Segments label="Source of the key" value={source} options={sources} onChange={setSource} />
        </div>
        <TextField label="Name" field="name" value={typedName} onChange={setName} code required autoFocus />
        <Fields {...form.props} first={first} rest={fields} />
      </ActForm>
    </div>
  )
}
