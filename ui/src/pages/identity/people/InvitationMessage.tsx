import { useNamespace } from '../../../api/queries'
import { isLoopback, useAddress } from '../../../api/useAddress'
import { Dialog } from '../../../kit'
import { NoAddress } from '../../../kit/NoAddress'
import { Snippet } from '../../../kit/parts'
import { invitation } from './invitation'
import { type Login, mountName } from './person'

/** Tells a userpass user how to sign in. It has no password. */
export function InvitationMessage({ mount, name, title = 'Message to send' }: { mount: string; name: string; title?: string }) {
  const namespace = useNamespace()
  const address = useAddress()
  if (isLoopback(address)) return <NoAddress />

  return (
    <div className="wrap-snippets">
      <Snippet title={title} text={invitation({ address, namespace, mount, name })} />
    </div>
  )
}

export function InvitationDialog({ label, logins, onClose }: { label: string; logins: Login[]; onClose: () => void }) {
  return (
    <Dialog title={`Invitation for ${label}`} onClose={onClose}>
      <div className="stack">
        {logins.map((login) => (
          <InvitationMessage
            key={login.mount_accessor}
            mount={mountName(login)}
            name={login.name}
            title={logins.length > 1 ? `Message for ${mountName(login)}` : undefined}
          />
        ))}
        <p className="muted">The password cannot be shown again. If it is lost, a reset generates a new one.</p>
      </div>
    </Dialog>
  )
}
