// These notes report gaps in the results of an audit search.
import type { ReactNode } from 'react'
import { Note } from '../../kit'
import { withTimes } from '../../kit/When'
import type { Page } from './audit'

export const missingNodes = (pages: Page[]) => [...new Set(pages.flatMap((p) => p.missing_nodes.map((n) => n.message)))]

export function Incomplete({ reasons, children }: { reasons: string[]; children?: ReactNode }) {
  if (reasons.length === 0) return null
  return (
    <Note kind="warn">
      <div className="spread">
        <div role="status">
          <strong>These results are incomplete.</strong>
          {reasons.map((reason) => (
            <div key={reason}>{reason}</div>
          ))}
        </div>
        {children}
      </div>
    </Note>
  )
}

export function LogStarts({ pages }: { pages: Page[] }) {
  const latest = new Map(pages.flatMap((p) => p.log_starts.map((n) => [n.node_id, n.message] as const)))
  if (latest.size === 0) return null
  return (
    <Note>
      <strong>The log covers only part of this period.</strong>
      {[...latest].sort().map(([id, message]) => (
        <div key={id}>{withTimes(message)}</div>
      ))}
    </Note>
  )
}
