import { Link } from '@tanstack/react-router'
import { type ReactNode, useEffect, useRef, useState } from 'react'
import { useSession } from '../../api/queries'
import { session } from '../../api/session'
import { Button, Loading, Note } from '../../kit'
import { Front } from '../../shell/Front'
import { Gate } from '../../shell/Gate'
import { useOwnName } from '../../shell/useOwnName'
import { useRestored } from '../../shell/useRestored'
import { Waiting } from '../../shell/Waiting'
import { useWatch } from '../../shell/watch'
import { asked, authorize, leave, type Outcome } from './authorize'
import '../../shell/shell.css'

/** Where applications send people to sign in. Whoever is signed in already goes straight back to the application. */
export default function Authorize() {
  const [known, setKnown] = useState<boolean>() // whether someone was signed in when the application asked
  if (known === undefined) return <Restore onDone={setKnown} />
  if (asked().prompts.includes('none')) return <Silent />
  return (
    <Gate>
      <Continue known={known} />
    </Gate>
  )
}

function Restore({ onDone }: { onDone: (isSignedIn: boolean) => void }) {
  useEffect(() => session.setNamespace(asked().namespace), [])
  useWatch()

  const isRestored = useRestored()
  useEffect(() => {
    if (isRestored) onDone(session.now().kind === 'in')
  }, [isRestored, onDone])

  return (
    <Front>
      <Waiting />
    </Front>
  )
}

const Card = ({ children }: { children: ReactNode }) => (
  <Front>
    <div className="front-card stack">{children}</div>
  </Front>
)

const OwnName = () => <b>{useOwnName()}</b>

/** The application wants an answer at once, whether someone is signed in or not. */
function Silent() {
  const [outcome, setOutcome] = useState<Outcome>()
  useEffect(() => {
    const { provider, namespace, query } = asked()
    authorize(provider, namespace, query).then(go(setOutcome), failed(setOutcome))
  }, [])
  return <Card>{outcome ? <Stays outcome={outcome} /> : <Loading />}</Card>
}

function Continue({ known }: { known: boolean }) {
  const state = useSession()
  const [request] = useState(asked)
  const [agreed, setAgreed] = useState(!request.prompts.includes('consent'))
  const [outcome, setOutcome] = useState<Outcome>()
  const fresh = useRef(!known) // they have signed in since the application asked
  const token = state.kind === 'in' ? state.who.token : ''

  useEffect(() => {
    if (!token || !agreed) return
    const again = (why: string) => {
      fresh.current = true
      request.query.delete('max_age') // they are about to sign in: the application sees when in its token
      session.lock(why)
    }
    if (!fresh.current && (request.prompts.includes('login') || request.prompts.includes('select_account'))) {
      again('The application asks you to sign in again.')
      return
    }
    if (fresh.current) request.query.delete('max_age')
    authorize(request.provider, request.namespace, request.query).then((o) => {
      if (o.error === 'login_required' && !fresh.current) again('This application requires a more recent sign-in.')
      else go(setOutcome)(o)
    }, failed(setOutcome))
  }, [token, agreed, request])

  if (outcome) return <Card>{<Stays outcome={outcome} />}</Card>
  if (agreed || state.kind !== 'in') return <Card>{<Loading what="Returning to the application" />}</Card>
  return (
    <Card>
      <h1>Continue to the application?</h1>
      <p className="break">
        <b>{URL.parse(request.query.get('redirect_uri') ?? '')?.host || 'The application'}</b> will learn that you are <OwnName />.
      </p>
      <Button look="primary" wide onPress={() => setAgreed(true)}>
        Continue
      </Button>
    </Card>
  )
}

const go = (stay: (o: Outcome) => void) => (o: Outcome) => (o.location ? leave(o.location) : stay(o))
const failed = (stay: (o: Outcome) => void) => () =>
  stay({ error: 'unanswered', error_description: 'The server did not respond. Reload this page to try again.' })

/** Why the browser does not go back to the application. */
function Stays({ outcome }: { outcome: Outcome }) {
  return (
    <>
      <h1>The application's request was refused</h1>
      <Note kind="bad">{outcome.error_description || outcome.error}</Note>
      <p className="muted">Go back to the application and try again. If the problem persists, send this message to the application’s administrator.</p>
      <Link className="button wide" to="/secrets">
        Go to the secrets
      </Link>
    </>
  )
}
