import { useState } from 'react'
import { writeIn } from '../../api/client'
import type { Fields } from '../../api/records'
import type { Schema } from '../../api/schema'
import { Hidden } from '../../kit/Hidden'
import { SchemaForm, toBody, type Values } from '../../kit/SchemaForm'
import { Copyable, LeasedCredentials } from '../engines/Credentials'

// Not from the OpenAPI document: a policy may deny that, and its hints are not written for a form.
const schema: Schema = {
  properties: {
    kubernetes_namespace: { type: 'string', description: 'Namespace of the service account. Optional if the role allows only one namespace.' },
    ttl: { type: 'string', format: 'duration', description: 'Leave empty to use the role’s default.' },
    audiences: { type: 'array', description: 'Leave empty to use the role’s default.' },
    cluster_role_binding: { type: 'boolean', description: 'Grant the ClusterRole in all namespaces.' },
  },
}

/** What revoking a lease does. Kubernetes invalidates a token only when its service account is deleted. */
function revocation(role?: Fields) {
  const deleted = 'The generated service account is deleted, and its token stops working.'
  const kept = 'A token for an existing service account cannot be revoked: it works until it expires.'
  if (role && !role.service_account_name) return { text: deleted, done: 'Revoked. The service account was deleted.' }
  return {
    text: role ? `Only the lease is removed. ${kept}` : `If the engine generated the service account, that account is deleted. ${kept}`,
    done: `The lease was revoked. ${kept}`,
  }
}

/** Generates a service account token. `stored` is the role, if the user may read it. */
export function Token({ mount, role, stored }: { mount: string; role: string; stored?: Fields }) {
  const [values, setValues] = useState<Values>({})
  const [issuedBy, setIssuedBy] = useState<Fields>() // the role may be edited while its token is shown
  const mayBindCluster = !stored || (!stored.service_account_name && stored.kubernetes_role_type === 'ClusterRole')
  const fields = Object.keys(schema.properties).filter((f) => f !== 'cluster_role_binding' || mayBindCluster)
  const visible = Object.fromEntries(Object.entries(values).filter(([f]) => fields.includes(f)))
  const generate = async () => {
    const response = await writeIn('kubernetes', mount, `creds/${role}`, toBody(schema, visible))
    setIssuedBy(stored)
    return response
  }
  return (
    <LeasedCredentials
      about="Generate a token for a Kubernetes service account."
      generate={generate}
      facts={(c) => [
        ['Service account', <Copyable text={c.service_account_name} what="service account" />],
        ['Namespace', <code className="break">{c.service_account_namespace}</code>],
        ['Token', <Hidden text={c.service_account_token} what="token" once />],
      ]}
      revocation={() => revocation(issuedBy)}
    >
      <SchemaForm schema={schema} values={values} onChange={setValues} only={fields} />
    </LeasedCredentials>
  )
}
