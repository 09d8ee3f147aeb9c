import { explain } from '../api/errors'
import { Button } from './Button'
import { Note } from './status'
import { WhyDenied } from './WhyDenied'

/** What went wrong and what to do next. */
export function Problem({ error, retry }: { error: unknown; retry?: () => void }) {
  const { what, next } = explain(error)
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
