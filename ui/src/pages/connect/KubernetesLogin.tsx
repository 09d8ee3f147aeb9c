import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { write } from '../../api/client'
import { mountsChanged, useMay } from '../../api/queries'
import { Button, Dialog, Note, Problem } from '../../kit'
import { useAct } from '../../kit/useAct'
import { Config } from '../auth/Config'
import { settings } from '../auth/methods'

/** Offers to enable and configure the auth method, if it is known to need that. */
export function KubernetesLogin({ mount, enabled }: { mount: string; enabled: boolean }) {
  const client = useQueryClient()
  const act = useAct()
  const [open, setOpen] = useState(false)
  const path = `auth/${mount}/config`
  const mayEnable = useMay(mount && `sys/auth/${mount}`, 'create or update', 'sudo')
  const config = useQuery({ ...settings(path), enabled: useMay(enabled ? path : '', 'read') })
  const setUp = async () => {
    if (!enabled) await write(`sys/auth/${mount}`, { type: 'kubernetes' })
    await mountsChanged(client)
    setOpen(true)
  }
  return (
    <>
      {(enabled ? config.data === null : mayEnable) && (
        <Note kind="warn">
          <p>
            Pods cannot log in yet, because auth/{mount}/ is not {enabled ? 'configured' : 'enabled'}.
          </p>
          <p>
            <Button small busy={act.busy} onPress={() => void act.run(setUp)}>
              Set up Kubernetes logins
            </Button>
          </p>
        </Note>
      )}
      {act.problem !== undefined && <Problem error={act.problem} />}
      {open && (
        <Dialog title="Set up Kubernetes logins" onClose={() => setOpen(false)}>
          <p className="muted">If this server runs in the application’s cluster, leave all fields empty and save.</p>
          <div className="kubernetes-login">
            <Config at={mount} type="kubernetes" />
          </div>
          {config.data && <Button onPress={() => setOpen(false)}>Continue</Button>}
        </Dialog>
      )}
    </>
  )
}
