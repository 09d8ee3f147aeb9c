import { useState } from 'react'
import { type Auth, write } from '../../api/client'
import { Badge, CheckField, TextField } from '../../kit'
import PolicyField from '../../kit/PolicyField'
import { ActForm, Facts, seconds } from '../../kit/parts'
import { namesOf } from '../../kit/policyNames'
import { SecretDialog } from '../../kit/SecretDialog'
import { FieldError } from '../../kit/wrong'

/** Makes a token below one's own. */
export function Create() {
  const [values, setValues] = useState({ name: '', policies: '', ttl: '1h', uses: '' })
  const [renewable, setRenewable] = useState(true)
  const [made, setMade] = useState<Auth>()
  const set = (name: keyof typeof values) => (v: string) => setValues({ ...values, [name]: v })
  return (
    <div className="card pad">
      <ActForm
        action="Create token"
        onSubmit={async () => {
          if (!/^\d*$/.test(values.uses.trim())) throw new FieldError('num_uses', 'Number of uses must be a whole number.')
          const { auth } = await write('auth/token/create', {
            display_name: values.name || undefined,
            policies: namesOf(values.policies),
            ttl: values.ttl || undefined,
            num_uses: Number(values.uses) || undefined,
            renewable,
          })
          setMade(auth ?? undefined)
        }}
      >
        <p className="muted">
          The new token is a child of your token, so revoking your token also revokes the new token. Without “sudo”, you can grant only policies that you have.
        </p>
        <TextField label="Name" field="display_name" hint="Shown in the audit log." value={values.name} onChange={set('name')} />
        <PolicyField
          label="Policies"
          field="policies"
          hint="Leave empty to give the new token the same policies as your token."
          value={values.policies}
          onChange={set('policies')}
        />
        <TextField label="TTL" field="ttl" hint="For example 30m or 24h." value={values.ttl} onChange={set('ttl')} code />
        <TextField
          label="Number of uses"
          field="num_uses"
          hint="Leave empty for unlimited uses."
          value={values.uses}
          onChange={set('uses')}
          inputMode="numeric"
        />
        <CheckField label="Renewable" field="renewable" checked={renewable} onChange={setRenewable} />
      </ActForm>
      {made && (
        <SecretDialog title="New token" what="token" secret={made.client_token} onClose={() => setMade(undefined)}>
          <Facts
            of={[
              ['Accessor', <code className="break">{made.accessor}</code>],
              [
                'Policies',
                <span className="row">
                  {made.policies.map((p) => (
                    <Badge key={p}>{p}</Badge>
                  ))}
                </span>,
              ],
              ['TTL', made.lease_duration ? seconds(made.lease_duration) : 'never expires'],
            ]}
          />
        </SecretDialog>
      )}
    </div>
  )
}
