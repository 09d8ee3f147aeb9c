import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { read, write } from '../../api/client'
import { trimTyped } from '../../api/names'
import { type Mount, mountsChanged, useMay } from '../../api/queries'
import { Button, Dialog, Name, Note, TextField } from '../../kit'
import type { Guard } from '../../kit/guard'
import { ActForm } from '../../kit/parts'
import { Warnings } from '../../kit/report'
import { visible } from '../../kit/visible'
import { DeletionImpact } from '../kubernetes/DeletionImpact'

interface Props {
  /** "auth/" for an auth method. */
  under?: 'auth/' | ''
  /** Without `under` and the final slash. */
  path: string
  mount: Mount
  onClose: () => void
}

interface Migration {
  id: string
  from: string
  to: string
  warnings: string[] | null
}

const hasNoLeases = (mount: Mount) => ['kv', 'generic', 'transit', 'totp'].includes(mount.type)

/** Moves a secrets engine or an auth method to another path. */
export default function MoveMount({ under = '', path, mount, onClose }: Props) {
  const client = useQueryClient()
  const [typed, setTyped] = useState(path)
  const [migration, setMigration] = useState<Migration>()
  const newPath = trimTyped(typed, path).replace(/^\/+|\/+$/g, '')
  const from = `${under}${path}/`
  const to = `${under}${newPath}/`

  async function move(guard: Guard) {
    const confirmed = await guard.confirm({
      title: `Move ${visible(under + path)} to ${visible(under + newPath)}?`,
      text: <Consequences from={from} mount={mount} />,
      action: 'Move',
      typed: hasNoLeases(mount) ? undefined : path,
    })
    const { data, warnings } = await write('sys/remount', { from, to }, confirmed)

    // Cached responses may contain the old path.
    await client.invalidateQueries({ refetchType: 'none' })
    await mountsChanged(client)
    setMigration({ id: data.migration_id, from, to, warnings })
  }

  return (
    <Dialog title={`Move ${visible(from)}`} onClose={onClose}>
      {migration ? (
        <Outcome migration={migration} onClose={onClose} />
      ) : (
        <ActForm action="Move…" disabled={!newPath || to === from} cancel={onClose} onSubmit={move}>
          <TextField label="New path" hint={under ? 'Omit the “auth/” prefix.' : undefined} value={typed} onChange={setTyped} code autoFocus />
        </ActForm>
      )}
    </Dialog>
  )
}

function leaseEffect(from: string, mount: Mount) {
  if (from.startsWith('auth/'))
    return 'Its service tokens are revoked, with their leases. If you signed in with it, that includes your session: sign in again at the new path.'
  if (mount.type === 'pki') {
    return 'Certificates from a role with generate_lease are revoked. The others stay valid, but their issuer, CRL and OCSP URLs stop working if they name the old path.'
  }
  if (hasNoLeases(mount)) return 'It has no leases to revoke.'
  return 'Its leases are revoked, so the credentials that it has issued with a lease stop working.'
}

function Consequences({ from, mount }: { from: string; mount: Mount }) {
  return (
    <div className="stack-s">
      <p>It keeps its data and settings, and its quotas follow it. {leaseEffect(from, mount)}</p>
      <p>Policies do not follow: their rules for the old path no longer apply to it, and any rules for the new path do.</p>
      <p>Applications and Kubernetes resources that name the old path fail until you change them.</p>
      {mount.type === 'kv' && <DeletionImpact kv={{ mount: from, v2: mount.options?.version === '2' }} secrets={{ folder: '' }} />}
    </div>
  )
}

/** The mount is at its new path at once. The migration lasts until its old leases and tokens are no longer valid. */
function Outcome({ migration: { id, from, to, warnings }, onClose }: { migration: Migration; onClose: () => void }) {
  const path = `sys/remount/status/${id}` as const
  const mayRead = useMay('sys/remount/status/any', 'read')
  const { data: status, error } = useQuery({
    queryKey: ['remount', id],
    queryFn: async ({ signal }) => (await read(path, { signal })).data.migration_info.status,
    enabled: mayRead,
    refetchInterval: (query) => (query.state.data === 'success' ? false : 1000),
  })

  function progress() {
    if (status === 'success') return 'The move is complete. Update the policies and applications that name the old path.'
    if (error || !mayRead) return 'The status of the move could not be read, so its old leases and tokens may still be valid.'
    if (status === 'in-progress') return 'Its old leases and tokens are still being revoked. That continues if you close this dialog.'
    return 'Checking the status of the move…'
  }

  return (
    <div className="stack">
      <div role="status">
        <Note kind={status === 'success' ? 'good' : 'info'}>
          <p className="break">
            <Name>{from}</Name> is now at <Name>{to}</Name>. {progress()}
          </p>
        </Note>
      </div>
      <Warnings of={warnings} />
      <div className="buttons">
        <Button look="primary" onPress={onClose} autoFocus>
          Done
        </Button>
      </div>
    </div>
  )
}
