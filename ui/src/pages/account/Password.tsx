import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { readIn, writeIn } from '../../api/client'
import { ApiError, isForbidden } from '../../api/errors'
import { SecretField, toast } from '../../kit'
import { ActForm, Card, Loaded } from '../../kit/parts'

/** The userpass user of a token from `loginPath`. null: it is from another method, or a policy denies the change. */
async function readUser(loginPath: string, namespace: string, signal: AbortSignal) {
  const mount = /^(auth\/.+\/)login\/[^/]+$/.exec(loginPath)?.[1]
  if (!mount) return null
  try {
    return { mount, name: (await readIn('auth/userpass', mount, 'self', { namespace, signal })).data.username }
  } catch (e) {
    if (e instanceof ApiError && [403, 404, 405].includes(e.status)) return null
    throw e
  }
}

export function Password({ loginPath, namespace }: { loginPath: string; namespace: string }) {
  const found = useQuery({ queryKey: ['account', 'user', loginPath], queryFn: ({ signal }) => readUser(loginPath, namespace, signal) })
  return (
    <Card title="Password">
      <Loaded of={found}>
        {(user) =>
          user ? (
            <ChangePassword mount={user.mount} username={user.name} namespace={namespace} />
          ) : (
            <p className="muted">
              You cannot change a password here with your current login. If your account comes from a directory or an identity provider, change the password
              there.
            </p>
          )
        }
      </Loaded>
    </Card>
  )
}

const empty = { current_password: '', password: '', repeat: '' }
const fields = [
  { name: 'current_password', label: 'Current password', autoComplete: 'current-password' },
  { name: 'password', label: 'New password', hint: 'At least 12 characters.', autoComplete: 'new-password' },
  { name: 'repeat', label: 'Repeat the new password', autoComplete: 'new-password' },
] as const

function ChangePassword({ mount, username, namespace }: { mount: string; username: string; namespace: string }) {
  const [values, setValues] = useState(empty)
  const [mismatch, setMismatch] = useState(false)
  const change = async () => {
    const { repeat, ...body } = values
    setMismatch(repeat !== body.password)
    if (repeat !== body.password) return
    await writeIn('auth/userpass', mount, 'self/password', body, { namespace }).catch((e) => {
      if (!isForbidden(e)) throw e
      throw new Error(
        'The password was not changed. Either your account is locked after too many failed attempts, or a policy denies the change. Ask an administrator.',
      )
    })
    setValues(empty)
    toast('Password changed.')
  }
  return (
    <ActForm action="Change password" disabled={Object.values(values).includes('')} onSubmit={change}>
      <input hidden readOnly autoComplete="username" value={username} />
      {fields.map(({ name, ...input }) => (
        <SecretField
          key={name}
          {...input}
          field={name === 'repeat' ? undefined : name}
          problem={name === 'repeat' && mismatch ? 'The new passwords do not match.' : undefined}
          value={values[name]}
          onChange={(value) => setValues({ ...values, [name]: value })}
        />
      ))}
      <p className="small muted">A new password revokes your other sessions, with their leases and unopened links. You stay signed in here.</p>
    </ActForm>
  )
}
