import { useQuery } from '@tanstack/react-query'
import { Link, useParams } from '@tanstack/react-router'
import { useState } from 'react'
import { write } from '../../api/client'
import type { OidcapiClient } from '../../api/generated'
import type { Confirmed } from '../../api/permits'
import { useMay } from '../../api/queries'
import type { Fields } from '../../api/records'
import { Button, Confirm, Empty, Note, toast } from '../../kit'
import { Card } from '../../kit/parts'
import { RecordPage } from '../engines/RecordPage'
import { linksOf, record } from '../engines/records'
import { Connection } from './Connection'
import { assignments, clients, keys, mount, providers, scopes } from './collections'
import { Endpoints } from './Endpoints'
import { assignmentForm, clientForm, keyForm, providerForm, scopeForm } from './forms'

/** A client, provider, assignment, scope or key; without a name, the form that creates one. */
export default function OidcRecord() {
  const { kind, name = '' } = useParams({ strict: false })
  const page = { mount, name }
  const key = `${kind}/${name}`
  switch (kind) {
    case clients.one:
      return <Client key={key} name={name} />
    case providers.one:
      return (
        <RecordPage key={key} {...page} of={providers} form={providerForm}>
          <Card title="Endpoints" about="Most applications need only the issuer URL.">
            <Endpoints provider={name} />
          </Card>
        </RecordPage>
      )
    case assignments.one: {
      const fixed = name === assignments.builtIn && <Note>This assignment is built in. It allows every entity, and cannot be changed.</Note>
      return <RecordPage key={key} {...page} of={assignments} form={assignmentForm} instead={fixed} />
    }
    case scopes.one:
      return <RecordPage key={key} {...page} of={scopes} form={scopeForm} />
    case keys.one:
      return <RecordPage key={key} {...page} of={keys} form={keyForm} actions={<RotateKey name={name} />} />
    default:
      return <Empty icon="search" title="Page not found" />
  }
}

function Client({ name }: { name: string }) {
  const stored = useQuery(record(mount, clients.id, name)).data as OidcapiClient | undefined
  const above = stored && (
    <p className="muted break">
      This client is {stored.client_type}, and the key <Link {...linksOf(mount, keys).page(stored.key)}>{stored.key}</Link> signs its tokens. You cannot change
      the client’s type or its key.
    </p>
  )
  return (
    <RecordPage mount={mount} of={clients} name={name} form={{ ...clientForm(!name), above }} toFields={withoutSecret}>
      {stored && <Connection client={stored} />}
    </RecordPage>
  )
}

/** A token that may only read the client sees its fields as plain text, so these must not include the secret. */
const withoutSecret = ({ client_secret, ...fields }: Fields) => fields

function RotateKey({ name }: { name: string }) {
  const [asking, setAsking] = useState(false)
  if (!useMay(`identity/oidc/key/${name}/rotate`, 'update')) return null
  const rotate = async (confirmed: Confirmed) => {
    await write(`identity/oidc/key/${name}/rotate`, {}, confirmed)
    toast(`${name} rotated.`)
  }
  return (
    <>
      <Button icon="refresh" onPress={() => setAsking(true)}>
        Rotate…
      </Button>
      {asking && (
        <Confirm title={`Rotate the key ${name}?`} action="Rotate" look="primary" run={rotate} onClose={() => setAsking(false)}>
          After the rotation, tokens are signed with a different key pair. Existing tokens can still be verified for the duration of the key’s verification TTL.
        </Confirm>
      )}
    </>
  )
}
