import { useState } from 'react'
import { Card } from '../../../kit/parts'
import { Chart } from './Chart'
import { formatTime, formatValue, latest, max, type Panel, sum } from './panels'

interface Props {
  panel: Panel
  times: number[]
}

/** A chart with its legend, or the same values as a table. */
export function PanelCard({ panel, times, asTable }: Props & { asTable: boolean }) {
  const [cursor, setCursor] = useState<number | null>(null)
  const hasData = panel.lines.some((line) => max(line.values) !== null)
  return (
    <Card title={panel.title} actions={<span className="small muted">{panel.unit}</span>} flush>
      {!hasData && <p className="health-empty muted">{panel.empty}</p>}
      {hasData && asTable && <ValueTable panel={panel} times={times} />}
      {hasData && !asTable && <Chart key={panel.lines.map((line) => line.label + line.color).join()} panel={panel} times={times} onCursor={setCursor} />}
      {hasData && <Legend panel={panel} times={times} cursor={cursor} />}
    </Card>
  )
}

/** Shows the newest values, or those under the pointer. */
function Legend({ panel, times, cursor }: Props & { cursor: number | null }) {
  const pointedAt = cursor === null ? undefined : times[cursor]
  return (
    <table className="health-table health-legend" aria-label={`${panel.title}: summary`}>
      <thead>
        <tr>
          <th scope="col">
            <span className="visually-hidden">Series</span>
          </th>
          <th scope="col">{pointedAt === undefined ? 'Now' : formatTime(pointedAt)}</th>
          <th scope="col">Max</th>
          {panel.additive && <th scope="col">Total</th>}
        </tr>
      </thead>
      <tbody>
        {panel.lines.map(({ label, values, color }) => (
          <tr key={label}>
            <th scope="row">
              <span className="health-swatch" style={{ background: `var(${color})` }} />
              {label}
            </th>
            <td>{formatValue(cursor === null ? latest(values) : values[cursor], panel.format)}</td>
            <td>{formatValue(max(values), panel.format)}</td>
            {panel.additive && <td>{formatValue(sum(values), panel.format)}</td>}
          </tr>
        ))}
      </tbody>
    </table>
  )
}

/** Every interval that has data, newest first. */
function ValueTable({ panel, times }: Props) {
  const rows = [...times.entries()].filter(([i]) => panel.lines.some((line) => line.values[i] !== null)).reverse()
  return (
    <div className="health-values" tabIndex={0} role="region" aria-label={`${panel.title}: all values`}>
      <table className="health-table">
        <thead>
          <tr>
            <th scope="col">Time</th>
            {panel.lines.map((line) => (
              <th key={line.label} scope="col">
                {line.label}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map(([i, time]) => (
            <tr key={time} className={panel.partial?.[i] ? 'health-partial' : undefined}>
              <th scope="row">
                {formatTime(time)}
                {panel.partial?.[i] && <span className="visually-hidden"> (incomplete)</span>}
              </th>
              {panel.lines.map((line) => (
                <td key={line.label}>{formatValue(line.values[i], panel.format)}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}
