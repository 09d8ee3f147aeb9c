import { useState } from 'react'
import { writeIn } from '../../api/client'
import type { Schema } from '../../api/schema'
import { warn } from '../../kit'
import { mayDiscard } from '../../kit/leaving'
import { ActForm, Card } from '../../kit/parts'
import { Fields } from '../../kit/SchemaForm'
import { describeLimits, issuableKeys } from './keyLimits'
import { type RoleUse, useCertificateRequest } from './request'
import { type Signed, SignedKey } from './SignedKey'

/** The fields of a key that the server generates, for a user or for the CA. */
export const newKeyFields: Schema['properties'] = {
  key_type: { type: 'string', enum: ['ed25519', 'ec', 'rsa'], default: 'ed25519', description: 'Ed25519 needs OpenSSH 6.5 or later.' },
  key_bits: { type: 'integer', title: 'Key size', description: 'RSA: 2048, 3072 or 4096. EC: 256, 384 or 521. Leave empty to use the default.' },
}

/** The same fields, with only the key types that the role accepts. */
function keyFieldsFor(stored: RoleUse['stored']): Schema['properties'] {
  const limits = describeLimits(stored)
  if (!limits) return newKeyFields

  const types = [...new Set(issuableKeys(stored).map((key) => key.type))]
  return {
    key_type: { type: 'string', enum: types, default: types[0], description: limits },
    key_bits: { type: 'integer', title: 'Key size', description: 'Leave empty to use the smallest size that the role accepts.' },
  }
}

/** Generates a key pair with a certificate. The private key stays in this page's memory only. */
export function IssueKey({ mount, role, stored }: RoleUse) {
  const request = useCertificateRequest(stored, keyFieldsFor(stored))
  const [issued, setIssued] = useState<Signed>()
  const issue = async () => {
    if (!(await mayDiscard())) return

    const { values } = request.props
    const smallest = issuableKeys(stored).find((key) => key.type === values.key_type)
    const key_bits = Number(values.key_bits) || smallest?.bits
    const { data, warnings } = await writeIn('ssh', mount, `issue/${role}`, { ...request.body(), key_bits })
    warn(warnings)
    setIssued({ ...data, file: `${role}_${data.private_key_type}` }) // not id_ed25519, which would replace the user's own key
  }
  return (
    <div className="stack">
      <Card title="Issue a key" about="Get a new private key with a short-lived certificate.">
        <ActForm action="Issue" onSubmit={issue}>
          <Fields {...request.props} />
        </ActForm>
      </Card>
      {issued && <SignedKey key={issued.serial_number} signed={issued} />}
    </div>
  )
}
