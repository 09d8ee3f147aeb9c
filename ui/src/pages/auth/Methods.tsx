import { useQuery, useQueryClient } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { useState } from 'react'
import { remove, write } from '../../api/client'
import { type Mount, mounts, mountsChanged, plugins, useMay } from '../../api/queries'
import { Badge, Button, Confirm, Dialog, Empty, Menu, type MenuEntry, Name, PageHead, Select, Table, TextField, toast } from '../../kit'
import { ActForm, Loaded } from '../../kit/parts'
import { visible } from '../../kit/visible'
import MoveMount from '../mounts/MoveMount'
import Tune from '../mounts/Tune'
import { kinds } from './methods'

type Ask = { what: 'enable' } | { what: 'tune' | 'disable'; path: string } | { what: 'move'; path: string; mount: Mount }

/** The ways to log in. */
export default function Methods() {
  const client = useQueryClient()
  const found = useQuery(mounts)
  const [ask, setAsk] = useState<Ask>()
  const mayEnable = useMay('sys/auth/new', 'create or update', 'sudo')
  const mayTune = useMay('sys/auth/any/tune', 'update', 'sudo')
  const mayMove = useMay('sys/remount', 'update', 'sudo')
  const mayDisable = useMay('sys/auth/any', 'delete', 'sudo')
  const changed = () => mountsChanged(client)
  const rows = Object.entries(found.data?.auth ?? {})
    .map(([path, m]) => ({ path: path.replace(/\/$/, ''), ...m }))
    .sort((a, b) => (a.path < b.path ? -1 : 1))
  const entries = (path: string, mount: Mount): MenuEntry[] => [
    ...(mayTune ? [{ label: 'Tune…', icon: 'edit' as const, run: () => setAsk({ what: 'tune', path }) }] : []),
    ...(mayMove && path !== 'token' ? [{ label: 'Move…', icon: 'right' as const, run: () => setAsk({ what: 'move', path, mount }) }] : []),
    ...(mayDisable && path !== 'token' ? [{ label: 'Disable…', icon: 'trash' as const, bad: true, run: () => setAsk({ what: 'disable', path }) }] : []),
  ]
  return (
    <Loaded of={found}>
      {() => (
        <div>
          <PageHead
            title="Auth methods"
            about="Auth methods verify the identity of users and applications. An auth method’s roles determine which policies a token gets."
          >
            {mayEnable && (
              <Button look="primary" icon="plus" onPress={() => setAsk({ what: 'enable' })} data-create>
                Enable method
              </Button>
            )}
          </PageHead>
          <div className="card">
            <Table
              label="Auth methods"
              rows={rows}
              id={(r) => r.path}
              empty={
                <Empty icon="user" title="No access">
                  <p>Your policies give no access to any auth method.</p>
                </Empty>
              }
              columns={[
                {
                  head: 'Path',
                  cell: (r) => (
                    <Link className="break" to="/auth/$mount" params={{ mount: r.path }}>
                      <Name>{`${r.path}/`}</Name>
                    </Link>
                  ),
                },
                { head: 'Type', cell: (r) => <Badge>{r.type}</Badge> },
                { head: 'Description', cell: (r) => <span className="muted break">{r.description || kinds[r.type]?.about}</span> },
                {
                  head: 'Actions',
                  hideHead: true,
                  right: true,
                  cell: (r) => entries(r.path, r).length > 0 && <Menu small label={`More about ${r.path}`} entries={entries(r.path, r)} />,
                },
              ]}
            />
          </div>
          {ask?.what === 'enable' && <Enable onClose={() => setAsk(undefined)} onDone={changed} />}
          {ask?.what === 'tune' && <Tune of="auth" path={ask.path} onClose={() => setAsk(undefined)} onDone={changed} />}
          {ask?.what === 'move' && <MoveMount under="auth/" path={ask.path} mount={ask.mount} onClose={() => setAsk(undefined)} />}
          {ask?.what === 'disable' && (
            <Confirm
              title={`Disable ${visible(ask.path)}/?`}
              action="Disable"
              typed={ask.path}
              onClose={() => setAsk(undefined)}
              run={(confirmed) => remove(`sys/auth/${ask.path}`, confirmed).then(changed)}
            >
              Its roles and configuration are deleted, and all tokens issued through it are revoked. Leases of its batch tokens stay valid until they expire.
              This cannot be undone.
            </Confirm>
          )}
        </div>
      )}
    </Loaded>
  )
}

function Enable({ onClose, onDone }: { onClose: () => void; onDone: () => Promise<void> }) {
  const { data: types, error } = useQuery(plugins)
  const [type, setType] = useState('kubernetes')
  const [path, setPath] = useState('')
  const [description, setDescription] = useState('')
  return (
    <Dialog title="Enable an auth method" onClose={onClose}>
      <ActForm
        action="Enable"
        cancel={onClose}
        onSubmit={async () => {
          const at = (path.trim() || type).replace(/^\/+|\/+$/g, '')
          await write(`sys/auth/${at}`, { type, description })
          await onDone()
          toast(`${at}/ enabled.`)
          onClose()
        }}
      >
        {types ? (
          <Select
            label="Type"
            field="type"
            value={type}
            onChange={setType}
            options={types.auth.map((t) => ({ value: t, label: t }))}
            hint={kinds[type]?.about}
          />
        ) : (
          error && (
            <TextField
              label="Type"
              field="type"
              value={type}
              onChange={setType}
              hint={kinds[type]?.about ?? 'Your token is not allowed to list the auth method types that this server supports.'}
              code
            />
          )
        )}
        <TextField label="Path" field="path" hint={`Mount path. Default: ${type}/`} value={path} onChange={setPath} code />
        <TextField label="Description" field="description" value={description} onChange={setDescription} />
      </ActForm>
    </Dialog>
  )
}
