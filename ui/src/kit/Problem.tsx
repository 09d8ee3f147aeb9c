import { ApiError, explain, isForbidden } from '../api/errors'
import { Button } from './Button'
import { Note } from './status'
import { WhyDenied } from './WhyDenied'

/** Shows an error and the next step. Content that the token may not load is not a failure, so that note is not red. */
export function Problem({ error, retry }: { error: unknown; retry?: () => void }) {
  const { what, next } = explain(error)
  const unavailable = !!retry && error instanceof ApiError && isForbidden(error)
  return (
    <Note kind={unavailable ? 'info' : 'bad'}>
      <p className="break">{unavailable ? `Your token has no access to ${error.path}.` : what}</p>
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
