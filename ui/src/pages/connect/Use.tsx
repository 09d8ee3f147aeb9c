import './connect.css'
import { useNamespace } from '../../api/queries'
import { useAddress } from '../../api/useAddress'
import { Card, Snippet } from '../../kit/parts'
import { appsNamespace, type Source } from './application'
import { Connect } from './Connect'
import { cli, curl, runCommand } from './manifests'
import { OneManifest } from './OneManifest'

/** The tab "Use it" of a KV secret. */
export default function Use(secret: Omit<Source, 'namespace'>) {
  const source = { ...secret, namespace: useNamespace() }
  const address = useAddress()
  const namespace = appsNamespace(source)
  const run = runCommand(source)

  return (
    <div className="stack">
      <Card title="Connect an application">{namespace ? <OneManifest source={source} namespace={namespace} /> : <Connect source={source} />}</Card>
      <Card title="From a terminal">
        <Snippet title="Command line" text={cli(source)} />
        {run ? (
          <Snippet title="Run a program with the keys as variables" text={run} />
        ) : (
          <p className="small muted">
            <code>vault run</code> cannot read a path that contains “#”.
          </p>
        )}
        <Snippet title="HTTP API" text={curl(source, address)} />
      </Card>
    </div>
  )
}
