import { writeFields } from '../../api/client'
import type { Fields as Stored } from '../../api/records'
import { type Schema, useRequestSchema } from '../../api/schema'
import { Dialog } from '../../kit'
import { Fresh } from '../../kit/Fresh'
import type { Guard } from '../../kit/guard'
import { ActForm, Loaded } from '../../kit/parts'
import { Fields } from '../../kit/SchemaForm'
import { useEdits } from '../../kit/useEdits'
import { visible } from '../../kit/visible'

const tunable = [
  'description',
  'default_lease_ttl',
  'max_lease_ttl',
  'listing_visibility',
  'audit_non_hmac_request_keys',
  'audit_non_hmac_response_keys',
  'passthrough_request_headers',
  'allowed_response_headers',
]
const fields = { mounts: tunable, auth: [...tunable.slice(0, 3), 'token_type', ...tunable.slice(3)] }

/** The settings that every secrets engine (`of` mounts) or auth method has, of the one at `path`, which has no slash at its end. */
export default function Tune({ of, path, onClose, onDone }: { of: keyof typeof fields; path: string; onClose: () => void; onDone: () => Promise<void> }) {
  const at = `sys/${of}/${path}/tune`
  const described = useRequestSchema(`/sys/${of}/{path}`)
  const edits = useEdits()

  function formOf(schema: Schema, stored: Stored) {
    const form = edits.of(schema, stored)

    async function submit(guard: Guard) {
      await form.save(guard, { path: at, send: (changes, checked) => writeFields(at, changes, checked), refresh: onDone, saved: `${path}/ tuned.` })
      onClose()
    }

    return (
      <ActForm action="Save" cancel={onClose} disabled={!edits.dirty} onSubmit={submit}>
        <Fields {...form.props} first={fields[of].slice(0, 3)} rest={fields[of].slice(3)} />
      </ActForm>
    )
  }

  return (
    <Dialog title={`Tune ${visible(path)}/`} onClose={onClose}>
      <Loaded of={described}>{(schema) => <Fresh path={at}>{(stored) => formOf(schema, stored)}</Fresh>}</Loaded>
    </Dialog>
  )
}
