import { useState } from 'react'
import type { Fields } from '../../api/records'
import type { Schema } from '../../api/schema'
import { initial, toBody, type Values } from '../../kit/fields'
import { FieldError } from '../../kit/wrong'
import { isPrivateKey } from './keys'

/** The props of a form that uses a role. `stored` is the role, if the token may read it. */
export interface RoleUse {
  mount: string
  role: string
  stored?: Fields
}

function principalsHint(forHost: boolean, stored?: Fields) {
  if (forHost) return `Host names, separated by commas.${stored?.allowed_domains ? ` Allowed domains: ${stored.allowed_domains}.` : ''}`
  const allowed = stored?.allowed_users && stored.allowed_users !== '*' ? ` Allowed: ${stored.allowed_users}.` : ''
  const fallback = !stored ? ' Defaults to the role’s default user.' : stored.default_user ? ` Defaults to ${stored.default_user}.` : ''
  return `The user names that the certificate is valid for. Separate them with commas.${allowed}${fallback}`
}

/** The fields that signing and issuing share, plus `more`. They are not from the OpenAPI document, which a policy may deny. */
export function useCertificateRequest(stored: Fields | undefined, more: Schema['properties'] = {}) {
  const [edits, setEdits] = useState<Values>({})
  const usualType = stored && !stored.allow_user_certificates ? 'host' : 'user'
  const schema: Schema = {
    properties: {
      valid_principals: { type: 'string', title: 'Principals', description: principalsHint((edits.cert_type ?? usualType) === 'host', stored) },
      ttl: { type: 'string', format: 'duration', description: 'Leave empty to use the role’s default.' },
      cert_type: { type: 'string', title: 'Certificate type', enum: ['user', 'host'], default: usualType },
      key_id: { type: 'string', description: 'An SSH host logs this ID when the certificate is used. Only some roles let you choose the ID.' },
      extensions: { type: 'object', description: 'Such as {"permit-pty": ""}. Leave empty to use the role’s defaults.' },
      critical_options: { type: 'object', description: 'Such as {"force-command": "uptime"}. Leave empty to use the role’s defaults.' },
      ...more,
    },
  }
  const onlyUser = usualType === 'user' && !stored?.default_user && /^[\w.@-]+$/.exec(String(stored?.allowed_users ?? ''))?.[0]
  const values = { ...initial(schema, { valid_principals: onlyUser || '' }), ...edits }
  const names = Object.keys(schema.properties)
  const first = ['valid_principals', 'ttl']
  return {
    /** For the component Fields. */
    props: { schema, values, onChange: setEdits, first, rest: names },
    body() {
      const misplaced = names.find((name) => isPrivateKey(values[name] ?? ''))
      if (misplaced) throw new FieldError(misplaced, 'This is a private key. The key was not sent to the server.')
      return toBody(schema, values)
    },
  }
}
