import { Note } from '../../kit'
import { When } from '../../kit/When'
import type { Consumers } from './consumers'

/** Warns while a new active node may lack reports, which are kept only in memory. */
export function MissingReports({ of: report }: { of: Consumers }) {
  if (report.complete) return null
  return (
    <Note kind="warn">
      Reports may be missing, because the active node took over on <When at={report.since} />. All operators report within seven minutes.
    </Note>
  )
}
