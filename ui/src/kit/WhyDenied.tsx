import { lazy, Suspense, useState } from 'react'
import { ApiError, isForbidden } from '../api/errors'

const DenialDialog = lazy(() => import('./DenialDialog'))

/** Offers an explanation if `error` denied a request of the session's token. */
export function WhyDenied({ error }: { error: unknown }) {
  const [open, setOpen] = useState(false)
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
