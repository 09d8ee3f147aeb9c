import { useQuery, useQueryClient } from '@tanstack/react-query'
import { type ReactNode, useState } from 'react'
import { type Envelope, write } from '../../api/client'
import { now } from '../../api/clock'
import { useMay } from '../../api/queries'
import { Button, CopyButton, toast, warn } from '../../kit'
import type { Guard } from '../../kit/guard'
import { Hidden } from '../../kit/Hidden'
import { mayDiscard } from '../../kit/leaving'
import { ActForm, Card, Facts, Loaded, seconds } from '../../kit/parts'
import { When } from '../../kit/When'
import { engineKey } from './records'
import './engines.css'

export function Copyable({ text, what }: { text: string; what: string }) {
  return (
    <span className="copyable">
      <code className="break">{text}</code>
      <CopyButton text={text} what={what} />
    </span>
  )
}

/** Generates credentials with a lease, shows them, and offers to revoke them. They stay in this page's memory only. */
export function LeasedCredentials<T>({
  about,
  generate,
  facts,
  revocation,
  children,
}: {
  about: string
  generate: () => Promise<Envelope<T>>
  facts: (credentials: T) => [string, ReactNode][]
  /** What revoking does: for the confirmation, and for the message afterwards. */
  revocation: (credentials: T) => { text: string; done: string }
  children?: ReactNode
}) {
  const client = useQueryClient()
  const mayRevoke = useMay('sys/leases/revoke', 'update')
  const [lease, setLease] = useState<Envelope<T> & { issued: number }>()
  const issue = async () => {
    if (!(await mayDiscard())) return
    const response = await generate()
    warn(response.warnings)
    setLease({ ...response, issued: now() })
    await client.invalidateQueries({ queryKey: ['leases'] })
  }
  const revoke = async (guard: Guard) => {
    if (!lease) return
    const { text, done } = revocation(lease.data)
    const confirmed = await guard.confirm({ title: 'Revoke these credentials?', text, action: 'Revoke' })
    await write('sys/leases/revoke', { lease_id: lease.lease_id, sync: true }, confirmed)
    setLease(undefined)
    await client.invalidateQueries({ queryKey: ['leases'] })
    toast(done)
  }
  return (
    <Card title="Credentials" about={about}>
      <div className="stack">
        <ActForm action={lease ? 'Get new credentials' : 'Get credentials'} onSubmit={issue}>
          {children}
        </ActForm>
        {lease && (
          <div role="status" key={lease.lease_id}>
            <Facts
              of={[
                ...facts(lease.data),
                ['Expires', <When at={lease.issued + lease.lease_duration * 1000} />],
                ['Lease', <code className="break">{lease.lease_id}</code>],
              ]}
            />
          </div>
        )}
        {lease && mayRevoke && (
          <ActForm action="Revoke" look="danger" onSubmit={revoke}>
            {null}
          </ActForm>
        )}
      </div>
    </Card>
  )
}

interface Account {
  username: string
  password: string
  dn?: string
  last_vault_rotation?: string | null
  ttl: number
}

/** The account of a static role. `read` gets it from `path` below the mount, only on request. It is forgotten with the page. */
export function StaticCredentials({ mount, path, read }: { mount: string; path: string; read: (signal: AbortSignal) => Promise<{ data: Account }> }) {
  const may = useMay(mount + path, 'read')
  const [wanted, want] = useState(false)
  const found = useQuery({ queryKey: [...engineKey(mount), path], queryFn: async ({ signal }) => (await read(signal)).data, enabled: wanted, gcTime: 0 })
  if (!may) return null
  return (
    <Card title="Credentials" about="The username and current password of the account that this static role manages.">
      {!wanted ? (
        <Button onPress={() => want(true)}>Get credentials</Button>
      ) : (
        <Loaded of={found}>
          {(c) => (
            <div role="status">
              <Facts
                of={[
                  ['User', <Copyable text={c.username} what="user" />],
                  ['DN', c.dn && <Copyable text={c.dn} what="DN" />],
                  ['Password', c.password ? <Hidden key={c.password} text={c.password} what="password" /> : 'Unknown until the first rotation.'],
                  ['Last rotated', c.password && c.last_vault_rotation && <When at={c.last_vault_rotation} />],
                  ['Next rotation', c.ttl > 0 ? `in ${seconds(c.ttl, 2)}` : 'now'],
                ]}
              />
            </div>
          )}
        </Loaded>
      )}
    </Card>
  )
}
