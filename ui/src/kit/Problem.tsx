import { ApiError, explain, isForbidden } from '../api/errors'
import { Button } from './Button'
import { Note } from './status'
import { WhyDenied } from './WhyDenied'

/** What went wrong and what to do next. Content that the token may not load is no fault, so it is not red. */
export function Problem({ error, retry }: { error: unknown; retry?: () => void }) {
  const { what, next } = explain(error)
  if (retry && error instanceof ApiError && isForbidden(error))
    return (
      <Note>
        <p>
          Your token has no access to <code className="break">{error.path}</code>. {next}
        </p>
        <WhyDenied error={error} />
      </Note>
    )
  return (
    <Note kind="bad">
      <p>{what}</p>
      {next && <p>{next}</p>}
      <WhyDenied error={error} />
      {retry && (
        <p>
          <Button small icon="refresh" onPress={retry}>
            Try again
          </Button>
        </p>
      )}
    </Note>
  )
}
