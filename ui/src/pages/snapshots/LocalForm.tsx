import { useState } from 'react'
import type { Formed } from '../../api/answers'
import { write } from '../../api/client'
import type { Checked } from '../../api/permits'
import type { Fields } from '../../api/records'
import { type Schema, useRequestSchema } from '../../api/schema'
import { Dialog, Note, TextField } from '../../kit'
import { Fresh } from '../../kit/Fresh'
import type { Guard } from '../../kit/guard'
import { ActForm, Loaded } from '../../kit/parts'
import { SchemaForm } from '../../kit/SchemaForm'
import { useEdits } from '../../kit/useEdits'
import { auto, type Plan } from './plans'
import { confirmIfShared } from './sharedPrefix'

const planned = ['interval', 'on_change', 'path_prefix', 'retain', 'file_prefix', 'local_max_space']

const initial = { interval: '24h', retain: 7, path_prefix: '', file_prefix: '', storage_type: 'local' }

/** Creates or edits a schedule that writes to a directory on the active node. */
export function LocalForm({ name, plan, onClose, onDone }: { name: string; plan?: Plan; onClose: () => void; onDone: () => Promise<void> }) {
  const described = useRequestSchema(`/${auto}/config/{name}`)
  const [called, setCalled] = useState('')
  const edits = useEdits()
  const record = { kind: 'schedule', under: `${auto}/config/`, name: name || called.trim() }
  const path = `${auto}/config/${record.name}` as const

  function formOf(schema: Schema, stored: Fields) {
    const form = edits.of(schema, stored)

    async function submit(guard: Guard) {
      const send = (body: Formed, checked: Checked) => confirmIfShared(guard, (consent) => write(path, { ...body, ...consent }, checked))
      if (plan) {
        await form.save(guard, { path, send, refresh: onDone })
      } else {
        await guard.create(record, (checked) => send(form.all([...planned, 'storage_type']), checked))
        await onDone()
      }
      onClose()
    }

    return (
      <ActForm action="Save" cancel={onClose} disabled={!record.name} onSubmit={submit}>
        {!name && <TextField label="Name" field="name" value={called} onChange={setCalled} code required autoFocus />}
        <SchemaForm {...form.props} only={planned} />
        {!plan && <Note>The first snapshot is taken immediately.</Note>}
      </ActForm>
    )
  }

  return (
    <Dialog title={name || 'Add a local schedule'} onClose={onClose}>
      <Loaded of={described}>{(schema) => (plan ? <Fresh path={path}>{(stored) => formOf(schema, stored)}</Fresh> : formOf(schema, initial))}</Loaded>
    </Dialog>
  )
}
