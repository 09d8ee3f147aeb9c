import { useState } from 'react'
import { Button, Loading, Note, save } from '../../kit'
import { Snippet } from '../../kit/parts'
import { kubeName, type Source } from './application'
import { Connect } from './Connect'
import { EnvFrom } from './EnvFrom'
import { KubernetesLogin } from './KubernetesLogin'
import { appsVaultSecret } from './manifests'
import { useAppsRole } from './useAppsRole'

/** Connects a secret below secret/apps/NAMESPACE/, which needs no policy or role of its own. */
export function OneManifest({ source, namespace }: { source: Source; namespace: string }) {
  const role = useAppsRole(source, namespace)
  const [showsForm, setShowsForm] = useState(false)
  if (showsForm) return <Connect source={source} />
  if (role === 'loading') return <Loading />

  if (role === 'missing' || role === 'refuses')
    return (
      <>
        <Note kind="warn">
          The role apps {role === 'missing' ? 'does not exist' : `does not let ${namespace}/default read this secret`}. In the recommended set-up, repeat the
          setup command with <code>-apps-role</code>. That lets each namespace read secret/apps/NAMESPACE/, so check those secrets first. Or use another role
          below.
        </Note>
        <Connect source={source} />
      </>
    )

  const name = kubeName(source.path.slice(`apps/${namespace}/`.length))
  const manifest = appsVaultSecret(source, namespace, name)
  return (
    <div className="stack">
      <KubernetesLogin mount="kubernetes" enabled />
      {role === 'allows' ? (
        <p>The role apps gives this secret to everything in the Kubernetes namespace {namespace}, and to whoever can create that namespace again.</p>
      ) : (
        <Note kind="warn">This manifest needs the role apps, which could not be checked. After you apply it, check the VaultSecret’s status.</Note>
      )}
      <Snippet title="VaultSecret manifest" text={manifest} />
      <p className="small muted">
        The operator needs recommended=true in its chart, and no default VaultAuth. The manifest replaces a VaultSecret named {name}.
      </p>
      <div className="row">
        <Button look="primary" onPress={() => save(`${namespace}-${name}.yaml`, manifest, 'application/yaml')}>
          Download the manifest
        </Button>
        <Button onPress={() => setShowsForm(true)}>Use another role</Button>
      </div>
      <EnvFrom name={name} />
    </div>
  )
}
