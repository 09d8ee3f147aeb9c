import { type ComponentType, createContext, Suspense, use, useState } from 'react'
import { ApiError, isForbidden } from '../api/errors'
import type { Operation } from '../api/operations'

/** The dialog that explains a denial. It shows errors itself, so importing it here would be a cycle. */
export const DenialDialogContext = createContext<ComponentType<{ path: string; operation: Operation; onClose: () => void }>>(() => null)

/** Offers an explanation if `error` denied a request of the session's token. */
export function WhyDenied({ error }: { error: unknown }) {
  const [open, setOpen] = useState(false)
  const DenialDialog = use(DenialDialogContext)
  if (!(error instanceof ApiError) || !isForbidden(error) || !error.operation) return null
  return (
    <p>
      <button type="button" className="button small" onClick={() => setOpen(true)}>
        Why was I denied?
      </button>
      <Suspense>{open && <DenialDialog path={error.path} operation={error.operation} onClose={() => setOpen(false)} />}</Suspense>
    </p>
  )
}
