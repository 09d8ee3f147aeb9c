import { ConfigPage, ConfigSummary } from '../engines/EngineConfig'
import { Overview, useRecordAddress } from '../engines/Overview'
import { Role, roles } from './Role'

/** A Kubernetes secrets engine: its overview, or the page that the address names. */
export default function KubernetesEngine({ mount }: { mount: string }) {
  const { path, id, name } = useRecordAddress()
  if (path === 'config')
    return (
      <ConfigPage
        mount={mount}
        about="The address of the Kubernetes API, and the token that the engine uses to create service accounts. If this server runs in a pod, empty fields default to that pod’s API address, CA certificate and token."
        first={['kubernetes_host', 'kubernetes_ca_cert', 'service_account_jwt', 'disable_local_ca_jwt']}
      />
    )
  if (id === roles.id) return <Role key={path} mount={mount} name={name} />
  return (
    <Overview mount={mount} about="This engine generates short-lived tokens for Kubernetes service accounts." collections={[roles]}>
      <ConfigSummary
        mount={mount}
        fields={['kubernetes_host']}
        unset="No Kubernetes host is set. If this server runs in a pod, the engine can use that pod’s cluster."
      />
    </Overview>
  )
}
