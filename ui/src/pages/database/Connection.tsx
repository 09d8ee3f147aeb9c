import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { writeIn } from '../../api/client'
import { useMay } from '../../api/queries'
import { Button, Note, toast } from '../../kit'
import { RecordPage, RotateButton } from '../engines/RecordPage'
import { record } from '../engines/records'
import { connections, isStatements, toFields } from './database'
import { TypeSelect } from './TypeSelect'
import { defaultType, hiddenFields, typeOf } from './types'

/** A connection, or without a name the form that creates one. The form has the fields of one database type. */
export function Connection({ mount, name }: { mount: string; name: string }) {
  const [chosen, choose] = useState(defaultType)
  const { data: stored } = useQuery(record(mount, connections.id, name))
  const type = name ? typeOf(stored?.plugin_name) : chosen
  return (
    <RecordPage
      mount={mount}
      of={connections}
      name={name}
      toFields={toFields}
      form={{
        above: type && <TypeSelect type={type} onChange={name ? undefined : choose} />,
        first: (type ?? defaultType).first,
        needs: chosen.needs,
        skip: hiddenFields(type),
        tall: isStatements,
        begin: chosen.connection,
        fixed: { plugin_name: chosen.plugin, verify_connection: true },
      }}
      instead={
        stored &&
        !type && (
          <Note>
            This connection uses the plugin <code className="break">{String(stored.plugin_name)}</code>. This page has no form for that plugin. Use{' '}
            <code>vault read</code> and <code>vault write</code> on <code className="break">{`${mount}config/${name}`}</code>.
          </Note>
        )
      }
      actions={
        <>
          <Reconnect mount={mount} name={name} />
          <RotateButton mount={mount} path={`rotate-root/${name}`} account={name} rotate={(ok) => writeIn('database', mount, `rotate-root/${name}`, {}, ok)}>
            The connection’s database user gets a new password that only this server knows. Other applications that use this account lose access.
          </RotateButton>
        </>
      }
    />
  )
}

function Reconnect({ mount, name }: { mount: string; name: string }) {
  const [busy, setBusy] = useState(false)
  if (!useMay(`${mount}reset/${name}`, 'update')) return null
  const reset = async () => {
    setBusy(true)
    await writeIn('database', mount, `reset/${name}`).then(
      () => toast('Reconnected.'),
      (e: Error) => toast(e.message, 'bad'),
    )
    setBusy(false)
  }
  return (
    <Button busy={busy} onPress={() => void reset()}>
      Reconnect
    </Button>
  )
}
