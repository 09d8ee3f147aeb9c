import { useQuery } from '@tanstack/react-query'
import { lazy, type ReactNode, Suspense, useEffect, useState } from 'react'
import { Dialog, Modal, ModalOverlay } from 'react-aria-components'
import { sealStatus, useSession } from '../api/queries'
import { session } from '../api/session'
import { Button, Loading, Toasts } from '../kit'
import { hasOthersSecret, LeaveGuard } from '../kit/leaving'
import { Front } from './Front'
import { useRestored } from './useRestored'
import { SignOutButton, Waiting } from './Waiting'
import { useWatch } from './watch'
import './shell.css'

const Init = lazy(() => import('../pages/start/Init'))
const Unseal = lazy(() => import('../pages/start/Unseal'))
const VaultData = lazy(() => import('../pages/start/VaultData'))
// Fetched at once, because a session can end while the server is unreachable.
const signInModule = import('../pages/start/SignIn')
const SignIn = lazy(() => signInModule)

/**
 * Shows the pages to whom they are for, and what has to be done before that to everyone else. When a session ends or the node is
 * sealed, its page stays, unseen and untouched, until that is put right: nothing typed into it is lost.
 */
export function Gate({ children }: { children: ReactNode }) {
  const { data: status, failureReason } = useQuery(sealStatus)
  const state = useSession()
  const restored = useRestored()
  const [founding, setFounding] = useState(false) // the shares are on the screen: what the server says now must not take them away
  const [discarding, setDiscarding] = useState(false) // unmounts the page for one render
  useEffect(() => void (discarding && setDiscarding(false)), [discarding])
  useWatch()

  if (!status)
    return (
      <Front>
        <Waiting error={failureReason} />
      </Front>
    )
  const front =
    founding || !status.initialized ? (
      <Init onFounding={setFounding} />
    ) : status.vault_data ? (
      <VaultData status={status} />
    ) : status.sealed ? (
      <>
        <Unseal status={status} />
        <SignOutButton />
      </>
    ) : !restored ? (
      <Waiting />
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
