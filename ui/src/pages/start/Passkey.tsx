import './start.css'
import { useState } from 'react'
import { ask } from '../../api/passkey'
import { Button, Problem } from '../../kit'
import { Front } from '../../shell/Front'
import '../../shell/shell.css'

/**
 * Where the command line sends people whose login needs a passkey. The answer goes to a port of their own machine and nowhere else: whoever sends
 * someone a link to this page gets nothing.
 */
export default function Passkey() {
  const [asked] = useState(() => new URLSearchParams(location.hash.slice(1)))
  const [busy, setBusy] = useState(false)
  const [problem, setProblem] = useState<unknown>()
  const port = Number(asked.get('port'))
  const make = asked.get('do') === 'self-enroll'
  const whole = Number.isInteger(port) && port > 0 && port < 65536 && asked.has('options')
  const answer = async () => {
    setBusy(true)
    setProblem(undefined)
    try {
      const proof = await ask(JSON.parse(asked.get('options') ?? ''), make)
      location.href = `http://127.0.0.1:${port}/?${new URLSearchParams({ state: asked.get('state') ?? '', answer: proof })}`
    } catch (e) {
      setProblem(e)
      setBusy(false)
    }
  }
  return (
    <Front>
      <div className="front-card stack">
        <h1>Sign in to the command line</h1>
        {whole ? (
          <p className="muted">
            {make ? 'Create a passkey to finish your command-line login.' : 'Use your passkey to finish your command-line login.'} If you did not start a login,
            close this page.
          </p>
        ) : (
          <Problem error={new Error('The address of this page is incomplete. Copy the full address from the terminal.')} />
        )}
        {problem !== undefined && <Problem error={problem} />}
        {whole && (
          <Button look="primary" wide busy={busy} onPress={answer}>
            {make ? 'Create my passkey' : 'Use my passkey'}
          </Button>
        )}
      </div>
    </Front>
  )
}
