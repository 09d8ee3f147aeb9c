import { useQuery } from '@tanstack/react-query'
import { lazy, type ReactNode, Suspense, useEffect, useState } from 'react'
import { Dialog, Modal, ModalOverlay } from 'react-aria-components'
import { adopt } from '../api/auth'
import { sealStatus, useSession } from '../api/queries'
import { session } from '../api/session'
import { ask } from '../api/tabs'
import { Button, Loading, Problem, Toasts } from '../kit'
import { hasOthersSecret, LeaveGuard } from '../kit/leaving'
import { Front } from './Front'
import { useWatch } from './watch'
import './shell.css'

const Init = lazy(() => import('../pages/start/Init'))
const Unseal = lazy(() => import('../pages/start/Unseal'))
const VaultData = lazy(() => import('../pages/start/VaultData'))
const SignIn = lazy(() => import('../pages/start/SignIn'))

/**
 * Shows the pages to whom they are for, and what has to be done before that to everyone else. When a session ends or the node is
 * sealed, its page stays, unseen and untouched, until that is put right: nothing typed into it is lost.
 */
export function Gate({ children }: { children: ReactNode }) {
  const { data: status, error } = useQuery(sealStatus)
  const state = useSession()
  const restored = useRestored(status?.sealed === false)
  const [founding, setFounding] = useState(false) // the shares are on the screen: what the server says now must not take them away
  const [discarding, setDiscarding] = useState(false) // unmounts the page for one render
  useEffect(() => void (discarding && setDiscarding(false)), [discarding])
  useWatch()

  if (!status) return <Front>{error ? <Problem error={error} /> : <Loading what="Connecting to the server" />}</Front>
  const front =
    founding || !status.initialized ? (
      <Init onFounding={setFounding} />
    ) : status.vault_data ? (
      <VaultData status={status} />
    ) : status.sealed ? (
      <Unseal status={status} />
    ) : !restored ? (
      <Loading />
    ) : state.kind !== 'in' ? (
      <SignIn key={state.kind} reason={state.reason} locked={state.kind === 'locked' ? state.who : undefined} />
    ) : hasOthersSecret() ? (
      <OthersSecret onDiscard={() => setDiscarding(true)} />
    ) : null
  const keeps = status.initialized && state.kind !== 'out' && !discarding
  return (
    <>
      {keeps && (
        <div className={front ? 'held' : undefined} inert={!!front} aria-hidden={!!front || undefined}>
          {children}
        </div>
      )}
      {front && (
        <Over on={keeps}>
          <Front version={status.strongroom_version} cluster={status.cluster_name}>
            <Suspense fallback={<Loading />}>{front}</Suspense>
          </Front>
        </Over>
      )}
      <Toasts />
      <LeaveGuard />
    </>
  )
}

/** A page outlasts its session, but the next user must not see a token or key that was issued on it. */
function OthersSecret({ onDiscard }: { onDiscard: () => void }) {
  return (
    <div className="front-card stack">
      <h1>This page belongs to another user</h1>
      <p className="muted">It has a secret that was issued to the previous user, and cannot be shown again.</p>
      <Button look="primary" wide onPress={() => session.lock('Sign in as the previous user.')}>
        Sign in again
      </Button>
      <Button wide onPress={onDiscard}>
        Discard the secret
      </Button>
    </div>
  )
}

/** Takes up the token that a reload left behind, or the session of another tab. False until that is decided. */
function useRestored(ready: boolean) {
  const [done, setDone] = useState(false)
  useEffect(() => {
    if (ready && !done) restore().finally(() => setDone(true))
  }, [ready, done])
  return done
}

/** Takes up the token that a reload left behind, or the session of another tab. */
export async function restore() {
  const own = session.kept()
  try {
    const found = own ? { token: own, namespace: session.keptHome() } : await ask()
    if (found && session.now().kind === 'out') await adopt(found.token, { namespace: found.namespace, page: session.namespace(), keep: true })
  } catch {
    if (own) session.signOut('Your session has ended: sign in again.')
  }
}

/** Lays what comes first over a page that waits. It is a dialog, so that it gets the focus even where the page has one open. */
function Over({ on, children }: { on: boolean; children: ReactNode }) {
  useEffect(() => {
    if (on) document.body.dataset.held = ''
    return () => {
      delete document.body.dataset.held
    }
  }, [on])
  if (!on) return children
  return (
    <ModalOverlay isOpen isKeyboardDismissDisabled className="over">
      <Modal>
        <Dialog aria-label="Sign in or unseal">{children}</Dialog>
      </Modal>
    </ModalOverlay>
  )
}
