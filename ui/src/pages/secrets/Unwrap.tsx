import { useState } from 'react'
import { type Envelope, request } from '../../api/client'
import { ApiError } from '../../api/errors'
import { stringify } from '../../api/json'
import { Button, Note, Problem, SecretField, Toasts } from '../../kit'
import { LeaveGuard, ShownOnce } from '../../kit/leaving'
import { Front } from '../../shell/Front'
import type { Data } from './kv'
import { Values } from './Values'
import './secrets.css'
import '../../shell/shell.css'

/** Opens what someone shared. It needs no session: the token in the link is all, and it works once, so it is used on a click only. */
export default function Unwrap() {
  const [token, setToken] = useState(() => {
    const given = location.hash.slice(1)
    if (given) history.replaceState(history.state, '', location.pathname + location.search) // not left in the history
    return given
  })
  const [data, setData] = useState<Data>()
  const [busy, setBusy] = useState(false)
  const [problem, setProblem] = useState<unknown>()
  const open = async () => {
    setBusy(true)
    setProblem(undefined)
    try {
      const answer = await request<Envelope<Data>>('POST', 'sys/wrapping/unwrap', { token: token.trim(), body: {}, exact: true })
      const inner = answer.data ?? {}
      setData('data' in inner && 'metadata' in inner && inner.data && typeof inner.data === 'object' ? (inner.data as Data) : inner)
    } catch (e) {
      setProblem(
        e instanceof ApiError && (e.status === 400 || e.status === 403)
          ? new Error(
              'This link no longer works: it was already opened, or it has expired. If you have not opened the link before, tell the sender immediately.',
            )
          : e,
      )
    }
    setBusy(false)
  }
  return (
    <Front>
      <div className="front-card wide stack">
        <h1>{data ? 'Shared secret' : 'Someone shared a secret with you'}</h1>
        {data ? (
          <>
            <Note kind="warn">This link works only once. Save what you need now.</Note>
            <Values data={data} />
            <ShownOnce secret={stringify(data, 2)} what="shared secret" />
          </>
        ) : (
          <>
            <p className="muted">You can open the secret only once. Do not open it until you are ready to save its contents.</p>
            <SecretField label="Wrapping token" value={token} onChange={setToken} />
            {problem !== undefined && <Problem error={problem} />}
            <Button look="primary" wide busy={busy} isDisabled={!token.trim()} onPress={open}>
              Open secret
            </Button>
          </>
        )}
      </div>
      <Toasts />
      <LeaveGuard />
    </Front>
  )
}
