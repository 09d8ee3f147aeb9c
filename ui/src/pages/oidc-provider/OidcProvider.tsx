import { useQuery } from '@tanstack/react-query'
import { PageHead } from '../../kit'
import { Tabs } from '../../kit/parts'
import { Copyable } from '../engines/Credentials'
import { RecordList, RecordTable } from '../engines/RecordList'
import { assignments, clientRows, clients, keys, mount, providerRows, providers, scopes } from './collections'

/** The lists of clients, providers, assignments, scopes and keys. */
export default function OidcProvider() {
  return (
    <div>
      <PageHead title="OIDC provider" about="People sign in to your applications with their account on this server. Start by creating a client." />
      <Tabs
        label="OIDC provider"
        tabs={[
          { id: clients.one, label: clients.many, show: () => <ClientList /> },
          { id: providers.one, label: providers.many, show: () => <ProviderList /> },
          ...[assignments, scopes, keys].map((of) => ({ id: of.one, label: of.many, show: () => <RecordList mount={mount} of={of} /> })),
        ]}
      />
    </div>
  )
}

function ClientList() {
  return (
    <RecordTable
      mount={mount}
      of={clients}
      rows={useQuery(clientRows)}
      columns={[
        { head: 'Client ID', cell: (c) => <Copyable text={c.client_id} what={`client ID of ${c.name}`} /> },
        { head: 'Type', cell: (c) => c.client_type },
        { head: 'Who may sign in', cell: (c) => (c.assignments.includes('allow_all') ? 'Everybody' : c.assignments.join(', ') || 'Nobody') },
      ]}
    />
  )
}

function ProviderList() {
  return (
    <RecordTable
      mount={mount}
      of={providers}
      rows={useQuery(providerRows)}
      columns={[
        { head: 'Issuer URL', cell: (p) => <Copyable text={p.issuer} what={`issuer URL of ${p.name}`} /> },
        { head: 'Clients', cell: (p) => (p.allowed_client_ids.includes('*') ? 'All' : p.allowed_client_ids.length) },
        { head: 'Scopes', cell: (p) => ['openid', ...p.scopes_supported].join(', ') },
      ]}
    />
  )
}
