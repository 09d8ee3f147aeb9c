import { Name } from '../../kit'
import { MarkedValue } from '../../kit/PaddedValue'
import { asText, type Data } from './kv'
import { changes } from './merge'

/** Two states of a secret side by side, by key: only what differs. Values are masked unless `reveal`. */
export function Diff({ from, to, fromName, toName, reveal }: { from: Data; to: Data; fromName: string; toName: string; reveal: boolean }) {
  const rows = changes(from, to)
  const show = (v: unknown) => (reveal ? <MarkedValue>{asText(v) || '(empty)'}</MarkedValue> : '••••••••')
  if (rows.length === 0) return <p className="muted">No differences.</p>
  return (
    <div className="diff-wrap" tabIndex={0} role="region" aria-label="Differences">
      <table className="diff">
        <thead>
          <tr>
            <th scope="col">Key</th>
            <th scope="col">{fromName}</th>
            <th scope="col">{toName}</th>
          </tr>
        </thead>
        <tbody>
          {rows.map((r) => (
            <tr key={r.key}>
              <td className="name">
                <Name>{r.key}</Name>
              </td>
              <td className={r.kind === 'added' ? 'none' : 'cut'}>{r.kind === 'added' ? '—' : show(r.from)}</td>
              <td className={r.kind === 'removed' ? 'none' : 'add'}>{r.kind === 'removed' ? 'removed' : show(r.to)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}
