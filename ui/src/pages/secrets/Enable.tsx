import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { useState } from 'react'
import { write } from '../../api/client'
import { mountsChanged, plugins } from '../../api/queries'
import { useRequestSchema } from '../../api/schema'
import { Loading, PageHead, Select, TextField, toast } from '../../kit'
import { ActForm } from '../../kit/parts'
import { current, Fields, initial, toBody } from '../../kit/SchemaForm'
import { Crumbs } from './Crumbs'

const usual = ['description', 'default_lease_ttl', 'max_lease_ttl']
const elsewhere = ['type', 'options', 'plugin_name', 'plugin_version', 'seal_wrap', 'external_entropy_access', 'local', 'config'] // asked otherwise, or of no use

/** Enables a secrets engine. The form is what the server's own document says that mounting takes. */
export default function Enable() {
  const client = useQueryClient()
  const navigate = useNavigate()
  const { data: types, error: untold } = useQuery(plugins)
  const { data: schema, error } = useRequestSchema('/sys/mounts/{path}')
  const [type, setType] = useState('kv')
  const [version, setVersion] = useState('2')
  const [values, setValues] = useState<Record<string, string>>({})
  const [path, setPath] = useState('')
  if ((!schema && !error) || (!types && !untold)) return <Loading />
  const submit = async () => {
    const at = (path.trim() || type).replace(/\/+$/, '')
    await write(`sys/mounts/${at}`, { ...(schema && toBody(schema, values)), type, ...(type === 'kv' ? { options: { version } } : {}) })
    await mountsChanged(client)
    toast(`${at}/ enabled.`)
    void navigate({ to: '/secrets/$mount/list/$', params: { mount: `${at}/`, _splat: '' } })
  }
  return (
    <div>
      <PageHead above={<Crumbs mount="" path="" />} title="Enable an engine" />
      <div className="card pad">
        <ActForm action="Enable" cancel={() => history.back()} onSubmit={submit}>
          {types ? (
            <Select
              label="Type"
              field="type"
              value={type}
              onChange={setType}
              options={types.secret.filter((t) => t !== 'cubbyhole').map((t) => ({ value: t, label: t }))}
            />
          ) : (
            <TextField
              label="Type"
              field="type"
              hint="Your token is not allowed to list the types that this server supports."
              value={type}
              onChange={setType}
              code
            />
          )}
          {type === 'kv' && (
            <Select
              label="Version"
              field="options.version"
              value={version}
              onChange={setVersion}
              options={[
                { value: '2', label: '2: with versions' },
                { value: '1', label: '1: without versions' },
              ]}
            />
          )}
          <TextField label="Path" field="path" hint={`Mount path. Default: ${type}/`} value={path} onChange={setPath} code />
          {schema && (
            <Fields
              schema={schema}
              values={initial(schema, values)}
              onChange={setValues}
              first={usual}
              rest={current(schema).filter((f) => !usual.includes(f) && !elsewhere.includes(f))}
            />
          )}
        </ActForm>
      </div>
    </div>
  )
}
