import './report.css'
import type { ReactNode } from 'react'

/** The rows of a report: a name beside its details, or above them in a narrow window. */
export function ReportRows<T>({ label, rows, name, details }: { label: string; rows: T[]; name: (row: T) => ReactNode; details: (row: T) => ReactNode }) {
  if (rows.length === 0) return null
  return (
    <ul className="report-rows" aria-label={label}>
      {rows.map((row, i) => (
        // biome-ignore lint/suspicious/noArrayIndexKey: rows have no ID, and a report is replaced as a whole
        <li key={i}>
          <div>{name(row)}</div>
          <div className="stack-s">{details(row)}</div>
        </li>
      ))}
    </ul>
  )
}
