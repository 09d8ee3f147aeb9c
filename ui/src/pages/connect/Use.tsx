import './connect.css'
import { useNamespace } from '../../api/queries'
import { Note } from '../../kit'
import { Card, Snippet } from '../../kit/parts'
import { appsNamespace, type Source } from './application'
import { Connect } from './Connect'
import { cli, curl } from './manifests'
import { OneManifest } from './OneManifest'

/** The tab "Use it" of a KV secret. */
export default function Use(secret: Omit<Source, 'namespace'>) {
  const source = { ...secret, namespace: useNamespace() }
  const namespace = appsNamespace(source)

  // The user's `vault` may be one that trims its arguments.
  const hasOuterSpace = [secret.kv.mount.slice(0, -1), secret.path].some((name) => name !== name.trim())

  return (
    <div className="stack">
      <Card title="Connect an application">{namespace ? <OneManifest source={source} namespace={namespace} /> : <Connect source={source} />}</Card>
      <Card title="From a terminal">
        {hasOuterSpace ? (
          <Note kind="warn">Vault’s CLI and earlier releases drop spaces around a path, so they would read another secret. Use the HTTP API.</Note>
        ) : (
          <Snippet title="Command line" text={cli(source)} />
        )}
        <Snippet title="HTTP API" text={curl(source, location.origin)} />
      </Card>
    </div>
  )
}
