import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { type ReactNode, useState } from 'react'
import type { OidcapiClient } from '../../api/generated'
import { useMay } from '../../api/queries'
import { Note, Select } from '../../kit'
import { Hidden } from '../../kit/Hidden'
import { Card, Facts } from '../../kit/parts'
import { Copyable } from '../engines/Credentials'
import { linksOf, record } from '../engines/records'
import { allowsClient, keys, mount, providerRows } from './collections'
import { Endpoints } from './Endpoints'

/** What an application's configuration needs, and what would make its sign-ins fail. */
export function Connection({ client }: { client: OidcapiClient }) {
  const listed = useQuery(providerRows)
  const [chosen, choose] = useState('default')
  // A token that may not list providers gets the built-in one.
  const usable = listed.data?.filter((p) => allowsClient(p.allowed_client_ids, client.client_id)).map((p) => p.name) ?? (listed.error ? ['default'] : [])
  const provider = usable.includes(chosen) ? chosen : usable[0]
  const credentials: [string, ReactNode][] = [
    ['Client ID', <Copyable text={client.client_id} what="client ID" />],
    ['Client secret', client.client_secret ? <Hidden text={client.client_secret} what="client secret" /> : 'None. A public client must use PKCE.'],
  ]
  return (
    <Card title="Connect the application" about="Enter these values in the application’s OpenID Connect settings.">
      {client.assignments.length === 0 && <Note kind="warn">Nobody can sign in: this client has no assignment.</Note>}
      {client.redirect_uris.length === 0 && <Note kind="warn">Nobody can sign in: this client has no redirect URI.</Note>}
      {listed.data && !provider && (
        <Note kind="warn">
          Nobody can sign in: no provider allows this client. Add the client to{' '}
          <Link to="/oidc" search={{ tab: 'provider' }}>
            a provider
          </Link>
          .
        </Note>
      )}
      <KeyWarning client={client} />
      {usable.length > 1 && (
        <div className="form-grid">
          <Select label="Provider" value={provider} onChange={choose} options={usable.map((name) => ({ value: name, label: name }))} />
        </div>
      )}
      {provider ? <Endpoints provider={provider} before={credentials} /> : <Facts of={credentials} />}
    </Card>
  )
}

function KeyWarning({ client }: { client: OidcapiClient }) {
  const mayRead = useMay(`${mount}${keys.id}/${client.key}`, 'read')
  const { data: key } = useQuery({ ...record(mount, keys.id, client.key), enabled: mayRead })
  if (!key || allowsClient(key.allowed_client_ids as string[], client.client_id)) return null
  return (
    <Note kind="warn">
      Nobody can sign in: the signing key <Link {...linksOf(mount, keys).page(client.key)}>{client.key}</Link> does not allow this client.
    </Note>
  )
}
