import { Snippet } from '../../kit/parts'
import { envFrom } from './manifests'

/** Shows how a pod uses the Secret that the operator creates. */
export function EnvFrom({ name }: { name: string }) {
  return (
    <div className="stack-s">
      <Snippet title="In the pod’s container" text={envFrom(name)} />
      <p className="small muted">Each key becomes a variable. A container reads its variables only when it starts.</p>
    </div>
  )
}
