import { useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { perform, writeFields } from '../../api/client'
import type { MfaapiMethodInfo } from '../../api/generated'
import { reread } from '../../api/records'
import { useAddress } from '../../api/useAddress'
import { Dialog, Select, toast } from '../../kit'
import { ActForm } from '../../kit/parts'
import { current, Fields } from '../../kit/SchemaForm'
import { Described } from '../../kit/Settings'
import { useEdits } from '../../kit/useEdits'
import { called, kinds } from './factors'

const first: Record<string, string[]> = { webauthn: ['origins', 'enable_self_enrollment'], totp: ['issuer', 'enable_self_enrollment'] }

/** Makes a method, or changes it. */
export function MethodForm({ method, onClose }: { method?: MfaapiMethodInfo; onClose: () => void }) {
  const client = useQueryClient()
  const [type, choose] = useState<string>(method?.type ?? 'webauthn')
  const edits = useEdits()
  const address = useAddress()
  const at = `identity/mfa/method/${type}`
  const had = method
    ? { ...method, method_name: method.name }
    : type === 'webauthn'
      ? { origins: [address] }
      : { issuer: 'Strongroom', enable_self_enrollment: true }
  const skip = ['method_id', ...(method ? ['relying_party_id'] : [])]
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
        {(schema) => {
          const form = edits.of(schema, had)
          const known = current(schema).filter((f) => !skip.includes(f))
          return (
            <ActForm
              action="Save"
              cancel={onClose}
              onSubmit={async () => {
                if (method) await writeFields(`${at}/${method.id}`, form.changes(), (await reread(`${at}/${method.id}`)).checked)
                else await perform(at, form.all(known)) // the server generates the ID, and refuses a name that is taken
                await client.invalidateQueries({ queryKey: ['mfa'] })
                toast('Saved.')
                onClose()
              }}
            >
              <Fields {...form.props} first={first[type] ?? []} rest={known} />
            </ActForm>
          )
        }}
      </Described>
    </Dialog>
  )
}
