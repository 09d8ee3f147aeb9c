import { type ShouldBlockFn, useBlocker } from '@tanstack/react-router'
import { type ReactNode, useEffect, useInsertionEffect, useMemo, useState } from 'react'
import { session } from '../api/session'
import { Confirm } from './Confirm'

/** Something that exists only in this page: unsaved input, or a `secret` that is shown once. */
interface Loss {
  message: ReactNode
  secret?: string
  /** The user who got the secret. */
  owner?: string
  saved?: boolean
}

interface Question {
  action: string
  losses: Loss[]
  resolve: (confirmed: boolean) => void
}

const pending = new Set<Loss>()
let showQuestion: ((question: Question) => void) | undefined

function useLoss(loss: Loss | undefined) {
  // React suspends all other kinds of effect in a hidden tab.
  useInsertionEffect(() => {
    if (!loss) return
    pending.add(loss)
    return () => void pending.delete(loss)
  }, [loss])
}

/** Asks before the user leaves the page. After a save, navigate with `ignoreBlocker`. */
export function Unsaved({ when, children = 'Your changes are not saved.' }: { when: boolean; children?: ReactNode }) {
  useLoss(when ? { message: children } : undefined)
  return null
}

/** Asks before the user leaves the page, until they copy or download `secret`. `what` names it: "private key". */
export function ShownOnce({ secret, what }: { secret: string; what: string }) {
  useLoss(
    useMemo(() => ({ secret: secret.trim(), owner: session.user(), message: `You have not saved the ${what}. It cannot be shown again.` }), [secret, what]),
  )
  return null
}

/** Records that the user has copied or downloaded `text`. */
export function markSaved(text: string) {
  for (const loss of pending) if (loss.secret && text.includes(loss.secret)) loss.saved = true
}

/** Whether the page has a secret of a user who was signed in before. */
export const hasOthersSecret = () => [...pending].some(({ owner }) => owner && owner !== session.user())

const unsaved = () => [...pending].filter((loss) => !loss.saved)

const confirm = async (action: string, losses: Loss[]) => losses.length === 0 || new Promise<boolean>((resolve) => showQuestion?.({ action, losses, resolve }))

/** Asks if leaving would lose anything. Resolves to false if the user cancels. */
export const mayLeave = () => confirm('Leave', unsaved())

/** Like mayLeave, for an action that closes or replaces a secret that is shown once. */
export const mayDiscard = () =>
  confirm(
    'Continue',
    unsaved().filter((loss) => loss.secret),
  )

const blocker = { shouldBlockFn: async () => !(await mayLeave()), enableBeforeUnload: () => unsaved().length > 0 }

const blocksOtherPath: ShouldBlockFn = ({ current, next }) => current.pathname !== next.pathname && blocker.shouldBlockFn()

/**
 * Asks one question for every Unsaved and ShownOnce on the page. Render it once, outside all tabs.
 * With `allowsSamePath`, the page must ask about a new fragment itself: the router would undo that by reloading.
 */
export function LeaveGuard({ allowsSamePath }: { allowsSamePath?: boolean }) {
  const [question, setQuestion] = useState<Question>()
  useBlocker(allowsSamePath ? { ...blocker, shouldBlockFn: blocksOtherPath } : blocker)
  useEffect(() => {
    showQuestion = setQuestion
    const onCopy = () => markSaved(String(getSelection()))
    document.addEventListener('copy', onCopy)
    return () => document.removeEventListener('copy', onCopy)
  }, [])
  if (!question) return null
  const { action, losses, resolve } = question
  const close = () => {
    resolve(false) // no effect after a confirmation
    setQuestion(undefined)
  }
  return (
    <Confirm title={`${action} without saving?`} action={action} run={async () => resolve(true)} onClose={close}>
      {[...new Set(losses.map((loss) => loss.message))].map((message) => (
        <p key={String(message)}>{message}</p>
      ))}
    </Confirm>
  )
}
