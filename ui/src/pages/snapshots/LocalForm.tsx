import { useState } from 'react'
import { write } from '../../api/client'
import { useRequestSchema } from '../../api/schema'
import { Dialog, Loading, Note, Problem, TextField } from '../../kit'
import { ActForm } from '../../kit/parts'
import { SchemaForm } from '../../kit/SchemaForm'
import { useEdits } from '../../kit/useEdits'
import { auto, type Plan } from './plans'
import { confirmIfShared } from './sharedPrefix'

const planned = ['interval', 'on_change', 'path_prefix', 'retain', 'file_prefix', 'local_max_space']

/** Creates or edits a schedule that writes to a directory on the active node. */
export function LocalForm({ name, plan, onClose, onDone }: { name: string; plan?: Plan; onClose: () => void; onDone: () => Promise<void> }) {
  const { data: schema, error } = useRequestSchema(`/${auto}/config/{name}`)
  const [called, setCalled] = useState(name)
  const edits = useEdits()
  const had = { ...(plan ?? { interval: '24h', retain: 7, path_prefix: '', file_prefix: '', storage_type: 'local' }) }
  return (
    <Dialog title={name || 'Add a local schedule'} onClose={onClose}>
      {error ? (
        <Problem error={error} />
      ) : !schema ? (
        <Loading />
      ) : (
        <ActForm
          action="Save"
          cancel={onClose}
          disabled={!name && !called.trim()}
          onSubmit={async (guard) => {
            const form = edits.of(schema, had)
            const body = plan ? form.changes() : form.all([...planned, 'storage_type'])
            const record = { kind: 'schedule', under: `${auto}/config/`, name: name || called.trim(), isNew: !plan }
            await confirmIfShared(guard, (consent) => guard.save(record, (checked) => write(`${auto}/config/${record.name}`, { ...body, ...consent }, checked)))
            await onDone()
            onClose()
          }}
        >
          {!name && <TextField label="Name" field="name" value={called} onChange={setCalled} code required autoFocus />}
          <SchemaForm {...edits.of(schema, had).props} only={planned} />
          {!plan && <Note>The first snapshot is taken immediately.</Note>}
        </ActForm>
      )}
    </Dialog>
  )
}
