import { Button, Note } from '.'

// Parts that all reports share.

export const firstLimit = 100
export const maxLimit = 10_000

/** A response's warnings, which say when a report is incomplete. */
export function Warnings({ of }: { of: string[] | null }) {
  if (!of?.length) return null
  return (
    <Note kind="warn">
      {[...new Set(of)].map((warning) => (
        <p key={warning}>{warning}</p>
      ))}
    </Note>
  )
}

/** What a report leaves out or cannot know, unless a warning already says so. */
export function Omissions({ of = [], warnings }: { of: string[] | undefined; warnings: string[] | null }) {
  const omissions = of.filter((text) => !warnings?.includes(text))
  return omissions.length > 0 && <p className="muted">Limits of this report: {omissions.join(' ')}</p>
}

export function RaiseLimit({ limit, onChange }: { limit: number; onChange: (limit: number) => void }) {
  if (limit >= maxLimit) return <p className="muted">Use the command line to see more.</p>
  return (
    <div>
      <Button onPress={() => onChange(limit * 10)}>Raise the limit to {(limit * 10).toLocaleString('en')}</Button>
    </div>
  )
}

export function Reload({ of }: { of: { isFetching: boolean; refetch: () => unknown } }) {
  return <Button look="quiet" small icon="refresh" aria-label="Reload" isDisabled={of.isFetching} onPress={() => void of.refetch()} />
}
