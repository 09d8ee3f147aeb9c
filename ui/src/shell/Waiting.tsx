import { useEffect, useState } from 'react'
import { leave } from '../api/auth'
import { explain } from '../api/errors'
import { slowAfter } from '../api/outage'
import { usePendingToken, useSession } from '../api/queries'
import { Button, Loading, Note } from '../kit'

/** Stands in for the pages until the server responds. After an error or a long wait, it shows an outage. */
export function Waiting({ error }: { error?: unknown }) {
  const pending = usePendingToken()
  const [isSlow, setSlow] = useState(false)
  useEffect(() => {
    const timer = setTimeout(() => setSlow(true), slowAfter)
    return () => clearTimeout(timer)
  }, [])

  const cause = error ?? pending?.error
  if (!cause && !isSlow) return <Loading what="Connecting to the server" />

  return (
    <div className="front-card stack">
      <h1>The server is unavailable</h1>
      <div role="status">
        <Note kind="warn">
          <p className="break">{cause ? explain(cause).what : 'The server has not responded yet.'}</p>
        </Note>
      </div>
      <p className="muted">{pending && 'Your session is kept. '}This page continues by itself when the server is back.</p>
      <SignOutButton />
    </div>
  )
}

/** For screens that hide the session's menu. */
export function SignOutButton() {
  const state = useSession()
  const pending = usePendingToken()
  if (state.kind !== 'in' && !pending) return null

  return <Button onPress={() => void leave()}>{state.kind === 'out' ? 'Sign out' : 'Discard my changes and sign out'}</Button>
}
