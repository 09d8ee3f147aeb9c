import { useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { writeIn } from '../../api/client'
import { useMay } from '../../api/queries'
import type { Schema } from '../../api/schema'
import { Empty, Segments, toast } from '../../kit'
import { ActForm, Card } from '../../kit/parts'
import { Fields } from '../../kit/SchemaForm'
import { useEdits } from '../../kit/useEdits'
import { engineKey } from '../engines/records'
import { newKeyFields } from './IssueKey'

const importSchema: Schema = {
  required: ['private_key'],
  properties: {
    private_key: {
      type: 'string',
      description: 'Use the format that ssh-keygen writes. The key must not have a passphrase.',
      example: '-----BEGIN OPENSSH PRIVATE KEY-----',
    },
  },
}

const sources = {
  generate: { label: 'Generate', schema: { properties: newKeyFields }, first: ['key_type'], rest: ['key_bits'] },
  import: { label: 'Import', schema: importSchema, first: ['private_key'], rest: [] },
}
type Source = keyof typeof sources
const options = (['generate', 'import'] as const).map((value) => ({ value, label: sources[value].label }))

/** Generates or imports the CA's key. The server refuses to replace an existing one. */
export function CaSetup({ mount }: { mount: string }) {
  const client = useQueryClient()
  const [source, setSource] = useState<Source>('generate')
  const edits = useEdits()
  const may = useMay(`${mount}config/ca`, 'update')
  const { label, schema, first, rest } = sources[source]
  const form = edits.of(schema, {})
  const fields = [...first, ...rest]
  const create = async () => {
    await writeIn('ssh', mount, 'config/ca', { ...form.all(fields), generate_signing_key: source === 'generate' })
    toast('The CA is ready.')
    await client.invalidateQueries({ queryKey: engineKey(mount) })
  }
  if (!may)
    return (
      <div className="card">
        <Empty icon="key" title="No CA yet">
          <p>An administrator must set up the CA before keys can be signed.</p>
        </Empty>
      </div>
    )
  return (
    <Card
      title="Set up the CA"
      about="The CA signs every certificate that this engine issues. The CA’s private key leaves the server only in snapshots and exports of the whole cluster."
    >
      <ActForm action={`${label} CA`} onSubmit={create}>
        <div>
          <Segments label="Source of the key" value={source} options={options} onChange={setSource} />
        </div>
        <Fields {...form.props} first={first} rest={rest} />
      </ActForm>
    </Card>
  )
}
