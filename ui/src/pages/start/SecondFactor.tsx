import { useQuery } from '@tanstack/react-query'
import { type FormEvent, type ReactNode, useState } from 'react'
import { enrol, type Needs, type Prove, validate, withoutMfaPrefix } from '../../api/mfa'
import { passkey } from '../../api/passkey'
import { Button, Problem, Select, TextField } from '../../kit'
import { Loaded } from '../../kit/parts'
import { NewSecret } from '../factors/NewSecret'

/** The secret for a user's first app. Each request replaces the previous secret, so it is sent once for a method. */
const useEnrolment = (needs: Needs, namespace: string, method?: string) =>
  useQuery({
    queryKey: ['enrolment', needs.mfa_request_id, method],
    queryFn: () => enrol(needs, namespace, method ?? '').catch(withoutMfaPrefix),
    enabled: !!method,
    staleTime: 'static',
    gcTime: 0,
  })

/** Returns the function that completes a login with MFA, and the form to show while it waits. */
export function useSecondFactor(): [Prove, ReactNode] {
  const [form, setForm] = useState<ReactNode>()
  const prove: Prove = (needs, namespace) =>
    new Promise<string>((done, fail) =>
      setForm(<SecondFactor {...{ needs, namespace, done }} cancel={() => fail(new Error('Multi-factor authentication was not completed.'))} />),
    ).finally(() => setForm(undefined))
  return [prove, form]
}

/** Asks for a login's second factors, and passes its token to `done`. */
function SecondFactor({ needs, namespace, done, cancel }: { needs: Needs; namespace: string; done: (token: string) => void; cancel: () => void }) {
  const constraints = Object.entries(needs.mfa_constraints)
  const [method, setMethod] = useState<Record<string, string>>(() => Object.fromEntries(constraints.map(([name, c]) => [name, c.any[0]?.id ?? ''])))
  const [codes, setCodes] = useState<Record<string, string>>({})
  const [busy, setBusy] = useState(false)
  const [problem, setProblem] = useState<unknown>()
  // Constraints that take the same method take the same code.
  const chosen = (name: string) => method[name] ?? ''
  const asked = constraints.filter(([name], i) => constraints.findIndex(([other]) => chosen(other) === chosen(name)) === i)

  const methods = constraints.flatMap(([, { any }]) => any)
  const isKey = (id: string) => methods.some((m) => m.id === id && m.type === 'webauthn')
  const isNew = (id: string) => methods.some((m) => m.id === id && m.self_enrollment_enabled)
  const typed = asked.filter(([name]) => !isKey(chosen(name)))
  const keys = asked.map(([name]) => chosen(name)).filter(isKey)
  const without = typed.map(([name]) => chosen(name)).find(isNew)
  const enrolment = useEnrolment(needs, namespace, without)

  const submit = async (e: FormEvent) => {
    e.preventDefault()
    setBusy(true)
    setProblem(undefined)
    try {
      const proof = Object.fromEntries(typed.map(([name]) => [chosen(name), codes[chosen(name)] ?? '']))
      for (const id of keys) proof[id] = await passkey(needs, namespace, id, isNew(id))
      done(await validate(needs, namespace, proof))
    } catch (e) {
      setProblem(e)
      setCodes({})
      setBusy(false)
    }
  }
  return (
    <form className="front-card stack" onSubmit={submit} aria-labelledby="second-factor">
      <div className="stack-s">
        <h1 id="second-factor">One more step</h1>
        {typed.length > 0 && !without && <p className="muted">Type the code that your authenticator app shows.</p>}
        {keys.length > 0 && (
          <p className="muted">
            {keys.some(isNew)
              ? 'Create a passkey. Your device stores it, and asks for your fingerprint, face or PIN when you sign in.'
              : 'Your browser will ask for your passkey. Confirm with your fingerprint, face, PIN or security key.'}
          </p>
        )}
      </div>
      {without && <Loaded of={enrolment}>{(data) => <NewSecret enrolment={data} />}</Loaded>}
      {constraints.map(
        ([name, { any }]) =>
          any.length > 1 && (
            <Select
              key={name}
              label={`Method for ${name}`}
              value={chosen(name)}
              onChange={(id) => setMethod((m) => ({ ...m, [name]: id }))}
              options={any.map((m) => ({ value: m.id, label: m.name || (m.type === 'webauthn' ? 'Passkey' : 'Authenticator app') }))}
            />
          ),
      )}
      {typed.map(([name], i) => (
        <TextField
          key={name}
          label={typed.length > 1 ? `Code for ${name}` : 'Code'}
          name="code"
          value={codes[chosen(name)] ?? ''}
          onChange={(code) => setCodes((c) => ({ ...c, [chosen(name)]: code }))}
          autoComplete="one-time-code"
          autoFocus={i === 0}
          required
          code
        />
      ))}
      {problem !== undefined && <Problem error={problem} />}
      <Button type="submit" look="primary" wide busy={busy}>
        {typed.length > 0 ? 'Sign in' : keys.some(isNew) ? 'Create my passkey' : 'Use my passkey'}
      </Button>
      <Button look="quiet" onPress={cancel}>
        Back
      </Button>
    </form>
  )
}
