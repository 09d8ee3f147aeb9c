import { useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { perform, writeFields } from '../../api/client'
import type { MfaapiMethodInfo } from '../../api/generated'
import type { Fields as Stored } from '../../api/records'
import type { Schema } from '../../api/schema'
import { useAddress } from '../../api/useAddress'
import { Dialog, Select, toast } from '../../kit'
import { Fresh } from '../../kit/Fresh'
import type { Guard } from '../../kit/guard'
import { ActForm } from '../../kit/parts'
import { current, Fields } from '../../kit/SchemaForm'
import { Described } from '../../kit/Settings'
import { useEdits } from '../../kit/useEdits'
import { called, kinds } from './factors'

const first: Record<string, string[]> = { webauthn: ['origins', 'enable_self_enrollment'], totp: ['issuer', 'enable_self_enrollment'] }

const toFields = (method: Stored) => ({ ...method, method_name: method.name })

/** Creates or edits a method. */
export function MethodForm({ method, onClose }: { method?: MfaapiMethodInfo; onClose: () => void }) {
  const client = useQueryClient()
  const [type, choose] = useState<string>(method?.type ?? 'webauthn')
  const edits = useEdits()
  const address = useAddress()
  const at = `identity/mfa/method/${type}`
  const initial = type === 'webauthn' ? { origins: [address] } : { issuer: 'Strongroom', enable_self_enrollment: true }
  const skip = ['method_id', ...(method ? ['relying_party_id'] : [])]
  const path = `${at}/${method?.id}`
  const refresh = () => client.invalidateQueries({ queryKey: ['mfa'] })

  function formOf(schema: Schema, stored: Stored) {
    const form = edits.of(schema, stored)
    const known = current(schema).filter((f) => !skip.includes(f))

    async function submit(guard: Guard) {
      if (method) {
        await form.save(guard, { path, toFields, send: (changes, checked) => writeFields(path, changes, checked), refresh, saved: 'Saved.' })
      } else {
        await perform(at, form.all(known)) // the server generates the ID, and refuses a name that is taken
        await refresh()
        toast('Saved.')
      }
      onClose()
    }

    return (
      <ActForm action="Save" cancel={onClose} onSubmit={submit}>
        <Fields {...form.props} first={first[type] ?? []} rest={known} />
      </ActForm>
    )
  }

  return (
    <Dialog title={method ? called(method) : 'Add a method'} onClose={onClose}>
      {!method && (
        <Select
          label="Kind"
          value={type}
          onChange={(kind) => {
            choose(kind)
            edits.reset()
          }}
          options={Object.entries(kinds).map(([value, label]) => ({ value, label }))}
        />
      )}
      <Described key={type} at={`/${at}`} command={`vault write ${at} …`}>
        {(schema) => (method ? <Fresh path={path}>{(stored) => formOf(schema, toFields(stored))}</Fresh> : formOf(schema, initial))}
      </Described>
    </Dialog>
  )
}
