import type { KeyboardEvent, ReactNode } from 'react'

export interface Column<T> {
  head: string
  cell: (row: T) => ReactNode
  right?: boolean
  hideHead?: boolean
  title?: boolean
}

/** A table with headings; in a narrow window each row is a card, whose title is the column that says so, or the first. `label` names it for those who do not see it. */
export function Table<T>({ label, rows, columns, id, empty }: { label: string; rows: T[]; columns: Column<T>[]; id: (row: T) => string; empty?: ReactNode }) {
  if (rows.length === 0 && empty) return <>{empty}</>
  const title = columns.find((c) => c.title) ?? columns[0]
  return (
    <div className="table-wrap" tabIndex={0} role="region" aria-label={label}>
      <table className="table">
        <thead>
          <tr>
            {columns.map((c) => (
              <th key={c.head} scope="col" className={c.right ? 'right' : ''}>
                {c.hideHead ? <span className="visually-hidden">{c.head}</span> : c.head}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row) => (
            <tr key={id(row)}>
              {columns.map((c) => (
                <td key={c.head} className={c.right ? 'actions' : c === title ? 'title' : ''} data-head={c.hideHead ? undefined : c.head}>
                  {c.cell(row)}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}

/** For the filter above a table: Enter opens the first row. */
export function openFirstRow(e: KeyboardEvent<HTMLElement>) {
  if (e.key === 'Enter') e.currentTarget.closest('[role="tabpanel"], main')?.querySelector<HTMLElement>('tbody a')?.click()
}
