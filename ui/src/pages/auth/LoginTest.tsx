import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { type Auth, write } from '../../api/client'
import { isForbidden } from '../../api/errors'
import { Badge, Note, Select, TextArea, TextField } from '../../kit'
import { ActForm, Facts, seconds } from '../../kit/parts'
import { useResult } from '../../kit/useResult'
import { EntityName } from '../identity/EntityName'
import { itemNames } from './methods'

type Given = Auth & { metadata?: Record<string, string> | null }

/** Logs in as someone else would, and ends what that gives. */
export function LoginTest({ at, type }: { at: string; type: string }) {
  const { data: roles } = useQuery({ ...itemNames(`auth/${at}/role`), retry: false })
  const [role, setRole] = useState('')
  const [jwt, setJwt] = useState('')
  const kubernetes = type === 'kubernetes'
  const chosen = role || roles?.[0] || ''
  const [given, setGiven] = useResult<Given>([at, chosen, jwt])
  const test = async () => {
    setGiven(undefined)
    const { auth } = await write(`auth/${at}/login`, { role: chosen, jwt: jwt.trim() }, { token: '' }).catch((e) => {
      throw refused(e, kubernetes)
    })
    if (!auth) throw new Error('The method accepted the sign-in but returned no token.')
    await write('auth/token/revoke-self', {}, { token: auth.client_token }).catch(() => {})
    setGiven(auth)
  }
  return (
    <div className="card pad stack">
      <p className="muted">
        This test signs in, and then immediately revokes the new token.{' '}
        {kubernetes
          ? 'The sign-in checks that the server can reach the Kubernetes API and create TokenReviews. It also checks that the role accepts this service account.'
          : 'The sign-in checks that the server has the issuer’s keys and that the role accepts this token.'}{' '}
        The audit log records the test like any other sign-in.
      </p>
      <ActForm action="Test" disabled={!chosen || !jwt.trim()} onSubmit={test}>
        {roles && roles.length > 0 ? (
          <Select label="Role" field="role" value={chosen} onChange={setRole} options={roles.map((r) => ({ value: r, label: r }))} />
        ) : (
          <TextField label="Role" field="role" value={role} onChange={setRole} code />
        )}
        <TextArea
          label={kubernetes ? 'Service account token' : 'Token'}
          field="jwt"
          hint={
            kubernetes ? (
              <>
                Output of <code>kubectl create token NAME -n NAMESPACE</code>.
              </>
            ) : (
              'A signed JWT.'
            )
          }
          value={jwt}
          onChange={setJwt}
          rows={4}
          code
        />
      </ActForm>
      {given && (
        <div className="stack-s" role="status">
          <Note kind="good">
            Success:{' '}
            {given.metadata?.service_account_namespace
              ? `${given.metadata.service_account_namespace}/${given.metadata.service_account_name} is`
              : 'this token is'}{' '}
            accepted.
          </Note>
          <Facts
            of={[
              [
                'Policies',
                <span className="row">
                  {given.policies.map((p) => (
                    <Badge key={p}>{p}</Badge>
                  ))}
                </span>,
              ],
              ['Token TTL', seconds(given.lease_duration)],
              [
                'Entity',
                given.entity_id && (
                  <>
                    <EntityName id={given.entity_id} /> <code>{given.entity_id}</code>
                  </>
                ),
              ],
            ]}
          />
        </div>
      )}
    </div>
  )
}

/** A login that is refused is no missing permission of whoever tests it. What there is to say to strangers is little: the server's log has the rest. */
function refused(e: unknown, kubernetes: boolean) {
  if (!isForbidden(e)) return e
  return new Error(
    `The method did not accept this token. ${kubernetes ? 'Check that the role lists the token’s service account and namespace, that the token has not expired, and that the server may create TokenReviews in the Kubernetes API.' : 'Check the token’s expiry and issuer, and the claims that the role requires.'} See the server log for details.`,
  )
}
