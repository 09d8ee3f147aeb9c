import { useState } from 'react'
import type { Formed } from '../../api/answers'
import { type Hints, type Schema, withHints } from '../../api/schema'
import { differing } from '../../kit/fields'
import type { Guard } from '../../kit/guard'
import { ActForm } from '../../kit/parts'
import { current, Fields, initial, toBody, type Values } from '../../kit/SchemaForm'
import { Described } from '../../kit/Settings'
import { useCommands } from '../engines/commands'
import { ignoredFields } from './hints'
import { PemInput } from './PemInput'
import { csrName } from './x509'

/** The pages always use PEM and a new key, and take the role and the issuer from the path. */
const alwaysSkipped = ['role', 'type', 'exported', 'format', 'private_key_format', 'key_ref', 'issuer_ref', 'csr']

interface Props {
  mount: string
  /** The request below the mount, as the OpenAPI document spells it: "issue/{role}". */
  route: string
  action: string
  hints: Hints
  /** The fields that show at once. They are the whole form if a policy denies the OpenAPI document. */
  first: Schema['properties']
  required?: string[]
  /** Initial values, which may follow what the user has typed into other fields. */
  propose?: (typed: Values) => Values
  send: (body: Formed, guard: Guard) => Promise<unknown>
}

/** The form of a request that stores no settings, such as issuing a certificate. */
export function RequestForm(props: Props) {
  const { mount, route, first } = props
  const command = useCommands(mount).write(route, '…')
  return (
    <Described at={`/${mount}${route}`} command={command} instead={{ properties: first }}>
      {(schema) => <Form {...props} described={schema} />}
    </Described>
  )
}

function Form({ described, action, hints, first, required, propose, send }: Props & { described: Schema }) {
  const [typed, setTyped] = useState<Values>({})
  const skipped = [...alwaysSkipped, ...ignoredFields(described)]
  const fields = current(described).filter((name) => !skipped.includes(name))
  const shown = Object.keys(first).filter((name) => fields.includes(name))
  const schema = { ...withHints(described, { ...hints, csr: { title: 'CSR' } }), required }
  const values = { ...initial(schema, {}), ...propose?.(typed), ...typed }
  const submit = async (guard: Guard) => {
    const sent = Object.entries(values).filter(([name]) => name === 'csr' || fields.includes(name))
    await send(toBody(schema, Object.fromEntries(sent)), guard)
    setTyped({})
  }
  return (
    <ActForm action={action} unsaved={Object.keys(typed).length > 0} onSubmit={submit}>
      {schema.properties.csr && <CsrInput value={values.csr ?? ''} onChange={(csr) => setTyped({ ...typed, csr })} />}
      <Fields schema={schema} values={values} onChange={(next) => setTyped({ ...typed, ...differing(next, values) })} first={shown} rest={fields} />
    </ActForm>
  )
}

function CsrInput({ value, onChange }: { value: string; onChange: (pem: string) => void }) {
  const name = csrName(value)
  const hint = name ? `This CSR has the common name ${name}.` : 'Paste the certificate signing request in PEM, or choose a file that contains it.'
  return <PemInput field="csr" label="CSR" hint={hint} placeholder="-----BEGIN CERTIFICATE REQUEST-----" value={value} onChange={onChange} />
}

/** Field types for `first`. */
export const types = {
  string: { type: 'string' },
  integer: { type: 'integer' },
  boolean: { type: 'boolean' },
  list: { type: 'array' },
  duration: { type: 'string', format: 'duration' },
  keyType: { type: 'string', default: 'rsa', enum: ['rsa', 'ec', 'ed25519'] },
} satisfies Schema['properties']
