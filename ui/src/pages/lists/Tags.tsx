import { useState } from 'react'
import { Badge } from '../../kit'
import './lists.css'

const maxShown = 6

/** Values in a table cell, such as policies. A long list expands on request. */
export function Tags({ label, values }: { label?: string; values: string[] }) {
  const [expanded, expand] = useState(false)
  const all = [...new Set(values)]
  const shown = expanded ? all : all.slice(0, maxShown)
  return (
    <div className="tags">
      {label && <span className="small muted">{label}</span>}
      {shown.map((value) => (
        <Badge key={value}>{value}</Badge>
      ))}
      {all.length > maxShown && (
        <button type="button" className="link small" onClick={() => expand(!expanded)}>
          {expanded ? 'fewer' : `${all.length - maxShown} more`}
        </button>
      )}
    </div>
  )
}
