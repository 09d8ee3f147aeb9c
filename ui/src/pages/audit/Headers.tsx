import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { read, remove, write } from '../../api/client'
import { useMay } from '../../api/queries'
import { Badge, Button, CheckField, Confirm, Dialog, Empty, Table, TextField } from '../../kit'
import { ActForm, Loaded } from '../../kit/parts'

const path = 'sys/config/auditing/request-headers'

/** Which headers of requests the records hold. */
export function Headers() {
  const client = useQueryClient()
  const found = useQuery({
    queryKey: ['audit', 'headers'],
    queryFn: async ({ signal }) => Object.entries((await read(path, { signal })).data.headers).map(([name, h]) => ({ name, ...h })),
  })
  const [adding, add] = useState(false)
  const [ending, end] = useState('')
  const may = useMay(`${path}/new`, 'update', 'sudo')
  const mayEnd = useMay(`${path}/any`, 'delete', 'sudo')
  const changed = () => client.invalidateQueries({ queryKey: ['audit', 'headers'] })
  return (
    <Loaded of={found}>
      {(data) => (
        <div className="card">
          <div className="card-head">
            <h2>Recorded request headers</h2>
            {may && (
              <Button small icon="plus" onPress={() => add(true)} data-create>
                Record a header
              </Button>
            )}
          </div>
          <Table
            label="Request headers"
            rows={data}
            id={(h) => h.name}
            empty={
              <Empty icon="list" title="No recorded headers">
                <p>For example, record X-Forwarded-For to identify clients behind a proxy.</p>
              </Empty>
            }
            columns={[
              { head: 'Header', cell: (h) => <code className="break">{h.name}</code> },
              { head: 'Recorded as', cell: (h) => (h.hmac ? <Badge kind="good">keyed hash</Badge> : <Badge kind="warn">plain text</Badge>) },
              {
                head: 'Actions',
                hideHead: true,
                right: true,
                cell: (h) => mayEnd && <Button small look="quiet" icon="trash" aria-label={`Stop recording ${h.name}`} onPress={() => end(h.name)} />,
              },
            ]}
          />
          {adding && <Add onClose={() => add(false)} onDone={changed} />}
          {ending && (
            <Confirm
              title={`Stop recording ${ending}?`}
              action="Stop"
              onClose={() => end('')}
              run={(confirmed) => remove(`${path}/${ending}`, confirmed).then(changed)}
            >
              New audit records will not contain this header.
            </Confirm>
          )}
        </div>
      )}
    </Loaded>
  )
}

function Add({ onClose, onDone }: { onClose: () => void; onDone: () => Promise<void> }) {
  const [name, setName] = useState('')
  const [hmac, setHmac] = useState(true)
  return (
    <Dialog title="Record a header" onClose={onClose}>
      <ActForm
        action="Record"
        cancel={onClose}
        disabled={!name.trim()}
        onSubmit={async (guard) => {
          await guard.create({ kind: 'header', under: `${path}/`, name: name.trim() }, (checked) => write(`${path}/${name.trim()}`, { hmac }, checked))
          await onDone()
          onClose()
        }}
      >
        <TextField label="Header" field="name" hint="Such as X-Forwarded-For." value={name} onChange={setName} code autoFocus />
        <CheckField
          label="Record a keyed hash of the value"
          hint="Select this for headers that may contain secrets. Without this option, the value is logged in plain text and can be searched."
          field="hmac"
          checked={hmac}
          onChange={setHmac}
        />
      </ActForm>
    </Dialog>
  )
}
