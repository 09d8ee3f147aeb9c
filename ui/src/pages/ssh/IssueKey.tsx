import { useState } from 'react'
import { writeIn } from '../../api/client'
import type { Schema } from '../../api/schema'
import { warn } from '../../kit'
import { mayDiscard } from '../../kit/leaving'
import { ActForm, Card } from '../../kit/parts'
import { Fields } from '../../kit/SchemaForm'
import { type RoleUse, useCertificateRequest } from './request'
import { type Signed, SignedKey } from './SignedKey'

/** The fields of a key that the server generates, for a user or for the CA. */
export const newKeyFields: Schema['properties'] = {
  key_type: { type: 'string', enum: ['ed25519', 'ec', 'rsa'], default: 'ed25519', description: 'Ed25519 needs OpenSSH 6.5 or later.' },
  key_bits: { type: 'integer', title: 'Key size', description: 'RSA: 2048, 3072 or 4096. EC: 256, 384 or 521. Leave empty to use the default.' },
}

/** Generates a key pair with a certificate. The private key stays in this page's memory only. */
export function IssueKey({ mount, role, stored }: RoleUse) {
  const request = useCertificateRequest(stored, newKeyFields)
  const [issued, setIssued] = useState<Signed>()
  const issue = async () => {
    if (!(await mayDiscard())) return
    const { data, warnings } = await writeIn('ssh', mount, `issue/${role}`, request.body())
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
