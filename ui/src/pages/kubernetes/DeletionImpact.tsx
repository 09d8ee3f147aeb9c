import { useQuery } from '@tanstack/react-query'
import { Note } from '../../kit'
import { type Deletion, impactOf } from './impact'

const listed = 5

/** Names the workloads that a deletion affects, in its confirmation. It only informs, so the deletion never waits for it. */
export function DeletionImpact(deletion: Deletion) {
  if (deletion.kv.own) return null // an operator cannot read another token's cubbyhole
  return (
    <div className="under" role="group" aria-label="Use in Kubernetes" aria-live="polite">
      <Impact {...deletion} />
    </div>
  )
}

function Impact(deletion: Deletion) {
  const { data, error } = useQuery(impactOf(deletion))
  if (error) return <Note kind="warn">Use in Kubernetes is unknown. The check failed.</Note>
  if (!data) return <Note>Checking for use in Kubernetes…</Note>

  const { names, gaps } = data
  if (names.length === 0 && gaps.length > 0) return <Note kind="warn">Use in Kubernetes is unknown. {gaps.join(' ')}</Note>
  if (names.length === 0) return <Note>No Kubernetes operator reports a use. Reports can be turned off, and omit all other readers.</Note>

  return (
    <Note kind="warn">
      <div className="stack-s">
        <strong>In use in Kubernetes, as operators report:</strong>
        <ul className="break mono small">
          {names.slice(0, listed).map((name) => (
            <li key={name}>{name}</li>
          ))}
          {names.length > listed && <li>and {(names.length - listed).toLocaleString('en')} more</li>}
        </ul>
        {gaps.length > 0 && <p>There may be others. {gaps.join(' ')}</p>}
      </div>
    </Note>
  )
}
