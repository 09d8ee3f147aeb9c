import { useQuery, useQueryClient } from '@tanstack/react-query'
import { readFields, writeFields } from '../../api/client'
import { reread } from '../../api/records'
import { useRequestSchema } from '../../api/schema'
import { Dialog, Loading, Problem, toast } from '../../kit'
import { ActForm } from '../../kit/parts'
import { Fields } from '../../kit/SchemaForm'
import { useEdits } from '../../kit/useEdits'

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
  const client = useQueryClient()
  const at = `sys/${of}/${path}/tune`
  const { data: schema, error: undescribed } = useRequestSchema(`/sys/${of}/{path}`)
  const { data: now, error } = useQuery({
    queryKey: ['tune', at],
    refetchOnWindowFocus: false,
    queryFn: async ({ signal }) => (await readFields(at, { signal })).data,
  })
  const edits = useEdits()
  const problem = error ?? undescribed
  if (!schema || !now)
    return (
      <Dialog title={`Tune ${path}/`} onClose={onClose}>
        {problem ? <Problem error={problem} /> : <Loading />}
      </Dialog>
    )
  const form = edits.of(schema, now)
  return (
    <Dialog title={`Tune ${path}/`} onClose={onClose}>
      <ActForm
        action="Save"
        cancel={onClose}
        onSubmit={async () => {
          await writeFields(at, form.changes(), (await reread(at)).checked)
          await client.invalidateQueries({ queryKey: ['tune', at] })
          await onDone()
          toast(`${path}/ tuned.`)
          onClose()
        }}
      >
        <Fields {...form.props} first={fields[of].slice(0, 3)} rest={fields[of].slice(3)} />
      </ActForm>
    </Dialog>
  )
}
