import { useState } from 'react'
import { isPasted } from '../../api/auth'
import { type Auth, write } from '../../api/client'
import { useMay, useSession } from '../../api/queries'
import { Badge, CheckField, Note, TextField } from '../../kit'
import PolicyField from '../../kit/PolicyField'
import { ActForm, Facts, seconds } from '../../kit/parts'
import { namesOf } from '../../kit/policyNames'
import { SecretDialog } from '../../kit/SecretDialog'
import { When } from '../../kit/When'
import { FieldError } from '../../kit/wrong'

/** Creates a child of the session's token, or an orphan. */
export function Create() {
  const [values, setValues] = useState({ name: '', policies: '', ttl: '1h', uses: '' })
  const [renewable, setRenewable] = useState(true)
  const [orphan, setOrphan] = useState(false)
  const [made, setMade] = useState<Auth & { warnings: string[] }>()
  const hasSudo = useMay('auth/token/create', 'update', 'sudo')
  const mayOrphan = useMay('auth/token/create-orphan', 'update') || hasSudo
  const set = (name: keyof typeof values) => (v: string) => setValues({ ...values, [name]: v })
  return (
    <div className="card pad">
      <ActForm
        action="Create token"
        onSubmit={async () => {
          if (!/^\d*$/.test(values.uses.trim())) throw new FieldError('num_uses', 'Number of uses must be a whole number.')
          const body = {
            display_name: values.name || undefined,
            policies: namesOf(values.policies),
            ttl: values.ttl || undefined,
            num_uses: Number(values.uses) || undefined,
            renewable,
          }

          // With sudo, no_parent is better: create-orphan needs sudo of its own to grant other policies.
          const { auth, warnings } =
            orphan && !hasSudo ? await write('auth/token/create-orphan', body) : await write('auth/token/create', { ...body, no_parent: orphan })
          setMade(auth ? { ...auth, warnings: warnings ?? [] } : undefined)
        }}
      >
        <p className="muted">Without “sudo”, you can grant only policies that you have.</p>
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
        {mayOrphan && (
          <CheckField label="Orphan" field="no_parent" hint="The token stays valid after yours expires or is revoked." checked={orphan} onChange={setOrphan} />
        )}
        {!orphan && <ChildNote mayOrphan={mayOrphan} />}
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
              ['TTL', describeTtl(made)],
            ]}
          />
          {!made.orphan && <ChildNote mayOrphan={mayOrphan} />}
          {made.warnings.map((warning) => (
            <Note key={warning} kind="warn">
              {warning}
            </Note>
          ))}
        </SecretDialog>
      )}
    </div>
  )
}

function describeTtl({ lease_duration, orphan }: Auth) {
  if (!lease_duration) return orphan ? 'never expires' : 'as long as your token is valid'
  return orphan ? seconds(lease_duration) : `${seconds(lease_duration)}, but no longer than your token is valid`
}

/** Says when a child of the session's token is revoked, and how to avoid that. */
function ChildNote({ mayOrphan }: { mayOrphan: boolean }) {
  const state = useSession()
  if (state.kind === 'out') return null

  const { expires, renewable } = state.who
  const isFromLogin = !isPasted(state.who) // signing out revokes only such a token
  return (
    <Note kind={isFromLogin || expires ? 'warn' : 'info'}>
      <p>
        The new token is a child of yours. Even if its TTL is longer, it is revoked{' '}
        {isFromLogin ? 'when you sign out or your session expires' : 'when your token expires or is revoked'}.
        {expires && (
          <>
            {' '}
            Your token expires on <When at={expires} />
            {renewable && ', unless it is renewed'}.
          </>
        )}
      </p>
      <p>
        {mayOrphan
          ? 'For a token that outlives yours, select “Orphan” when you create it.'
          : 'A token that outlives yours needs “update” on auth/token/create-orphan.'}
      </p>
    </Note>
  )
}
