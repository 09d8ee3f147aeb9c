import './start.css'
import { useQuery, useQueryClient } from '@tanstack/react-query'
import { type FormEvent, useRef, useState } from 'react'
import { adopt, adoptWithRetry, signIn } from '../../api/auth'
import { ApiError, isRefusal } from '../../api/errors'
import { parentsOf } from '../../api/namespace'
import { useNamespace, usePendingToken } from '../../api/queries'
import { type Identity, session } from '../../api/session'
import { Button, Note, Problem, SecretField, Select, TextArea, TextField } from '../../kit'
import { idleChoices, idleMinutes, setIdleMinutes } from '../../shell/idle'
import { Waiting } from '../../shell/Waiting'
import { invitedWay, type Kind, other, shown, token, usual, type Way } from './methods'
import { oidcLogin } from './oidc'
import { useSecondFactor } from './SecondFactor'

const lastMethod = 'strongroom.method'
const trim = (path: string) => path.trim().replace(/^\/+|\/+$/g, '')

/** Signs someone in; with `locked` it is the one whose page waits below. */
export default function SignIn({ reason, locked }: { reason?: string; locked?: Identity }) {
  const client = useQueryClient()
  const page = useNamespace()
  const [namespace, setNamespace] = useState(locked ? locked.home : page) // where to sign in: a page that waits keeps its own
  const [typed, setTyped] = useState(namespace)
  const [parent = ''] = parentsOf(namespace)
  const { data: listed = [], isPending } = useQuery({ ...shown(namespace), retry: false })
  const [last, lastKind] = (localStorage.getItem(lastMethod) ?? '').split(' ')
  const [linked] = useState(() => new URLSearchParams(location.search).get('with')?.replace(/\/+$/, ''))
  const [chosen, choose] = useState(linked ?? last)
  const [kind, setKind] = useState(usual.find((w) => w.kind === lastKind)?.kind ?? 'userpass')
  const [mount, setMount] = useState<string>()
  const [values, setValues] = useState<Record<string, string>>({})
  const [idle, setIdle] = useState(idleMinutes)
  const [busy, setBusy] = useState(false)
  const [problem, setProblem] = useState<unknown>()
  const [refusedIn, setRefusedIn] = useState<string>() // the namespace of the last refused login
  const options = useRef<HTMLDetailsElement>(null)
  const stop = useRef<AbortController>(undefined)
  const [prove, secondFactor] = useSecondFactor()
  const pending = usePendingToken()

  const offered = listed.some((w) => w.value === linked) ? listed : [...invitedWay(linked ?? ''), ...listed]
  const ways = offered.length
    ? [...offered, token, { value: other, label: 'Another method', kind, mount: usual.find((w) => w.kind === kind)?.mount ?? kind }]
    : [token, ...usual]
  const sameKind = ways.find((w) => w.kind === chosen?.split('@')[0]) // another namespace lists other mounts
  const way = ways.find((w) => w.value === chosen) ?? sameKind ?? ways[0] ?? token
  const anywhere = way.value === other || (!offered.length && way !== token) // its path is the reader's to say
  const set = (name: string) => (value: string) => {
    choose(way.value) // a list of methods that loads late must not replace the field
    setValues((v) => ({ ...v, [name]: value }))
  }
  const value = (name: string) => (values[name] ?? '').trim()
  const field = (name: string, props: { label: string; hint?: string; autoComplete?: string }) => ({
    ...props,
    name,
    value: values[name] ?? '',
    onChange: set(name),
    required: true,
  })

  const editNamespace = () => {
    if (!options.current) return
    options.current.open = true
    options.current.querySelector<HTMLElement>('[name="namespace"]')?.focus()
  }

  const submit = async (e: FormEvent) => {
    e.preventDefault()
    setBusy(true)
    setProblem(undefined)
    const where = { namespace: trim(typed), page: locked || page ? page : trim(typed) }
    const at = anywhere ? trim(mount ?? way.mount) : way.mount
    stop.current = new AbortController()
    try {
      switch (way.kind) {
        case 'token':
          await adopt(value('token'), where)
          break
        case 'userpass':
        case 'ldap':
          await signIn(`${at}/login/${value('username')}`, { password: values.password ?? '' }, where, prove)
          break
        case 'github':
          await signIn(`${at}/login`, { token: value('github_token') }, where, prove)
          break
        case 'approle':
          await signIn(`${at}/login`, { role_id: value('role_id'), secret_id: value('secret_id') }, where, prove)
          break
        case 'kubernetes':
        case 'jwt':
          await signIn(`${at}/login`, { role: value('role'), jwt: value('jwt') }, where, prove)
          break
        case 'cert':
          await signIn(`${at}/login`, { name: value('role') || undefined }, where, prove, true)
          break
        case 'oidc':
          await adoptWithRetry(await oidcLogin(at, value('role'), where.namespace, prove, stop.current.signal), where)
          break
      }
      if (!session.token()) {
        // The new token was refused or dropped. The next person must not find the password in the form.
        setValues({})
        return setBusy(false)
      }
      localStorage.setItem(lastMethod, way.value === other ? `${other} ${kind}` : way.value)
      void client.invalidateQueries()
    } catch (e) {
      if (!stop.current.signal.aborted) setProblem(refused(e, way.kind))
      setNamespace(where.namespace) // after Enter in its field, the methods are still those of the previous one
      setRefusedIn(isRefusal(e) ? where.namespace : undefined)
      setBusy(false)
    }
  }

  if (pending?.error) return <Waiting />
  if (secondFactor) return secondFactor
  return (
    <form className="front-card stack" onSubmit={submit} aria-labelledby="sign-in" aria-busy={isPending}>
      <div className="stack-s">
        <h1 id="sign-in">{locked ? 'Sign in again' : 'Sign in'}</h1>
        {namespace && (
          <p className="muted break">
            in the namespace <b>{namespace}</b>.{' '}
            <button
              type="button"
              className="link"
              onClick={() => {
                setTyped(parent)
                setNamespace(parent)
              }}
            >
              My account is in {parent || 'root'}
            </button>
          </p>
        )}
        {reason && (
          <Note kind="warn">
            {reason}
            {locked && ' The page stays open, and your unsaved changes are kept.'}
          </Note>
        )}
      </div>
      <Select
        label="Method"
        value={way.value}
        onChange={(m) => {
          choose(m)
          setMount(undefined)
          setProblem(undefined)
        }}
        options={ways}
      />
      {way.value === other && (
        <Select
          label="Method type"
          value={kind}
          onChange={(k) => {
            setKind(k as Kind)
            setMount(undefined)
          }}
          options={usual}
        />
      )}
      <Credentials way={way} field={field} />
      {way.value === other && (
        <TextField
          label="Mount path"
          hint="The path of the auth method, without the “auth/” prefix."
          value={mount ?? way.mount}
          onChange={setMount}
          code
          required
        />
      )}
      <details ref={options}>
        <summary className="small muted">More options</summary>
        <div className="stack more">
          {anywhere && way.value !== other && (
            <TextField
              label="Mount path"
              hint="Omit the “auth/” prefix. Change the path only if the auth method is mounted elsewhere."
              value={mount ?? way.mount}
              onChange={setMount}
              code
            />
          )}
          <TextField
            label="Namespace"
            name="namespace"
            hint={locked ? 'The namespace of your token. The open page stays in its current namespace.' : 'Leave empty for the root namespace.'}
            value={typed}
            onChange={setTyped}
            onBlur={() => setNamespace(trim(typed))}
            code
          />
          <Select
            label="Sign out when inactive for"
            value={String(idle)}
            onChange={(m) => {
              setIdle(Number(m))
              setIdleMinutes(Number(m))
            }}
            options={idleChoices.map((m) => ({ value: String(m), label: m < 60 ? `${m} minutes` : m === 60 ? '1 hour' : `${m / 60} hours` }))}
          />
        </div>
      </details>
      {problem !== undefined && <Problem error={problem} />}
      {problem !== undefined && refusedIn !== undefined && (
        <p className="small break">
          You tried {refusedIn ? `the namespace ${refusedIn}` : 'the root namespace'}. If your account is in another one, even correct credentials fail here.{' '}
          <button type="button" className="link" onClick={editNamespace}>
            Enter your namespace
          </button>
        </p>
      )}
      <Button type="submit" look="primary" wide busy={busy}>
        {way.kind === 'oidc' ? 'Continue with the provider' : way.kind === 'cert' ? 'Sign in with my certificate' : 'Sign in'}
      </Button>
      {busy && way.kind === 'oidc' && (
        <Button look="quiet" onPress={() => stop.current?.abort()}>
          Cancel
        </Button>
      )}
      {locked && (
        <Button look="quiet" onPress={() => session.signOut()}>
          Discard my changes and sign out
        </Button>
      )}
    </form>
  )
}

/** What each kind of method asks for. */
function Credentials({
  way,
  field,
}: {
  way: Way
  field: (
    name: string,
    props: { label: string; hint?: string; autoComplete?: string },
  ) => { name: string; label: string; value: string; onChange: (v: string) => void; required: boolean }
}) {
  switch (way.kind) {
    case 'token':
      return <SecretField key="token" {...field('token', { label: 'Token' })} autoFocus />
    case 'userpass':
    case 'ldap':
      return (
        <>
          <TextField {...field('username', { label: 'Username', autoComplete: 'username' })} autoFocus />
          <SecretField key="password" {...field('password', { label: 'Password', autoComplete: 'current-password' })} />
        </>
      )
    case 'github':
      // Not named "token": a token of this server that was typed for the other method must not be sent to GitHub.
      return (
        <SecretField key="github" {...field('github_token', { label: 'GitHub token', hint: 'A personal access token with the scope read:org.' })} autoFocus />
      )
    case 'approle':
      return (
        <>
          <TextField {...field('role_id', { label: 'Role ID' })} code autoFocus />
          <SecretField key="secret" {...field('secret_id', { label: 'Secret ID' })} required={false} />
        </>
      )
    case 'kubernetes':
    case 'jwt':
      return (
        <>
          <TextField {...field('role', { label: 'Role' })} autoFocus />
          <TextArea
            {...field(
              'jwt',
              way.kind === 'jwt' ? { label: 'JWT' } : { label: 'Service account token', hint: 'To get a token, run “kubectl create token NAME -n NAMESPACE”.' },
            )}
            rows={4}
            code
          />
        </>
      )
    case 'cert':
      return <TextField {...field('role', { label: 'Role', hint: 'Leave empty to use any role that accepts your certificate.' })} required={false} autoFocus />
    case 'oidc':
      return <TextField {...field('role', { label: 'Role', hint: 'Leave empty for the default role.' })} required={false} autoFocus />
  }
}

/** A refused login is no missing permission: say what it most likely is. */
function refused(e: unknown, kind: Kind) {
  if (!(e instanceof ApiError)) return e
  if (kind === 'token' && e.status === 403) return new Error('Invalid token. The token may have expired or been revoked. It may also belong to another server.')
  if (kind === 'cert' && e.status === 400)
    return new Error(
      'No role accepts your browser’s certificate, or the browser sent none. In your browser, import a certificate that a role accepts. Restart the browser, and choose that certificate when asked.',
    )
  if (e.status === 403 || e.status === 404) return new Error('Sign-in failed. Check your credentials and the mount path.')
  return e
}
