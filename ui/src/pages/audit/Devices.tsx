import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { read, remove, write } from '../../api/client'
import { useMay } from '../../api/queries'
import { Button, Confirm, Dialog, Empty, Note, Select, Table, TextField, toast } from '../../kit'
import { ActForm, Loaded } from '../../kit/parts'
import { type Device, devices } from './audit'

/** Where records go. */
export function Devices() {
  const client = useQueryClient()
  const found = useQuery(devices)
  const [adding, add] = useState(false)
  const [ending, end] = useState<Device>()
  const mayEnable = useMay('sys/audit/new', 'update', 'sudo')
  const mayEnd = useMay('sys/audit/any', 'delete', 'sudo')
  const changed = () => client.invalidateQueries({ queryKey: ['audit'] })
  return (
    <Loaded of={found}>
      {(data) => (
        <div className="stack">
          {data.length === 1 && (
            <Note>With a single device, the server refuses all requests whenever it cannot write to that device. Add a second device, such as a socket.</Note>
          )}
          <div className="card">
            <div className="card-head">
              <h2>Devices</h2>
              {mayEnable && (
                <Button icon="plus" onPress={() => add(true)} data-create>
                  Enable device
                </Button>
              )}
            </div>
            <Table
              label="Audit devices"
              rows={data}
              id={(d) => d.path}
              empty={
                <Empty icon="list" title="No audit devices">
                  <p>Requests are not recorded. Enable a device to see who read what.</p>
                </Empty>
              }
              columns={[
                { head: 'Path', cell: (d) => <code>{d.path}</code> },
                { head: 'Type', cell: (d) => d.type },
                { head: 'Description', cell: (d) => <span className="muted break">{d.description}</span> },
                {
                  head: 'Options',
                  cell: (d) => (
                    <span className="small break">
                      {Object.entries(d.options ?? {})
                        .map(([k, v]) => `${k}=${v}`)
                        .join(', ')}
                    </span>
                  ),
                },
                {
                  head: 'Actions',
                  hideHead: true,
                  right: true,
                  cell: (d) => mayEnd && <Button small look="quiet" icon="trash" aria-label={`Disable ${d.path}`} onPress={() => end(d)} />,
                },
              ]}
            />
          </div>
          {adding && <Enable onClose={() => add(false)} onDone={changed} />}
          {ending && (
            <Confirm
              title={`Disable ${ending.path}?`}
              action="Disable"
              typed={ending.path.replace(/\/$/, '')}
              run={(confirmed) => remove(`sys/audit/${ending.path.replace(/\/$/, '')}`, confirmed).then(changed)}
              onClose={() => end(undefined)}
            >
              This device will stop recording requests. Its hash key will be deleted, so you can no longer search the existing log for a hashed value.
            </Confirm>
          )}
        </div>
      )}
    </Loaded>
  )
}

const first = {
  file: { option: 'file_path', label: 'File', hint: 'Each node writes its own file. Set up log rotation: a full disk blocks all requests.' },
  socket: { option: 'address', label: 'Address', hint: 'Such as 10.0.0.5:9090.' },
  syslog: { option: 'facility', label: 'Facility', hint: 'Such as AUTH.' },
  http: { option: 'uri', label: 'URL', hint: 'Such as https://collector.example/audit.' },
}

function Enable({ onClose, onDone }: { onClose: () => void; onDone: () => Promise<void> }) {
  const { data: config } = useQuery({
    queryKey: ['audit', 'config'],
    retry: false, // without the configuration, the server's error says what is allowed
    queryFn: async () => (await read('sys/config/state/sanitized')).data,
  })
  const allowed = config?.unsafe_allow_api_audit_creation
  const [type, setType] = useState('file')
  const [path, setPath] = useState('')
  const [typed, setOption] = useState<string>()
  const option = typed ?? (type === 'file' ? (config?.suggested_audit_file ?? '') : '')
  const [description, setDescription] = useState('')
  const named = first[type as keyof typeof first]
  return (
    <Dialog title="Enable an audit device" onClose={onClose}>
      <ActForm
        action="Enable"
        disabled={type === 'file' && !option.trim()}
        cancel={onClose}
        onSubmit={async () => {
          const at = (path.trim() || type).replace(/\/+$/, '')
          await write(`sys/audit/${at}`, { type, description, options: option ? { [named.option]: option } : {} })
          await onDone()
          toast(`${at}/ enabled.`)
          onClose()
        }}
      >
        {allowed === false ? (
          <p className="muted">
            The API can create files only in the standard audit log directories, such as /var/log/vault. To log anywhere else, define the audit device in the
            server configuration.
          </p>
        ) : (
          <Select
            label="Type"
            field="type"
            value={type}
            onChange={(t) => {
              setType(t)
              setOption(undefined)
            }}
            options={Object.keys(first).map((t) => ({ value: t, label: t }))}
          />
        )}
        {config?.suggested_audit_file === '' && type === 'file' && (
          <Note kind="warn">
            The server could not write to any of its audit log directories when it started. On each node, create <code>/var/log/strongroom</code> and let the
            server’s user write to it, or set <code>audit_directories</code> in the configuration.
          </Note>
        )}
        <TextField label={named.label} field={named.option} hint={named.hint} value={option} onChange={setOption} code />
        <TextField label="Name" field="path" hint={`Default: ${type}`} value={path} onChange={setPath} code />
        <TextField label="Description" field="description" value={description} onChange={setDescription} />
      </ActForm>
    </Dialog>
  )
}
