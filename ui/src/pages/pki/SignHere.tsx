import { useQueries, useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { mounts } from '../../api/queries'
import { useGrants } from '../../api/useGrants'
import { Loading, Select, TextField } from '../../kit'
import { ActForm, Card } from '../../kit/parts'
import { toBody } from '../../kit/SchemaForm'
import { IssuerNameField } from './ImportForm'
import { useImport, useProposeName } from './newIssuer'
import { joinPem } from './parts'
import { issuers } from './pki'
import { types } from './RequestForm'
import { signIntermediate, signingPath, signingPaths } from './SignIntermediate'
import { csrName } from './x509'

const schema = { properties: { csr: types.string, use_csr_values: types.boolean, ttl: types.duration } }

/** The issuers that the token may sign an intermediate with. Those of `own`, the intermediate's engine, come last. */
function useSigners(own: string) {
  const secret = useQuery(mounts).data?.secret ?? {}
  const engines = [...Object.keys(secret).filter((mount) => secret[mount]?.type === 'pki' && mount !== own), own]
  const lists = useQueries({ queries: engines.map(issuers) })
  const all = engines.flatMap((mount, i) => (lists[i]?.data ?? []).filter((issuer) => issuer.key_id).map((issuer) => ({ mount, issuer })))
  const paths = all.flatMap(({ mount, issuer }) => signingPaths(issuer).map((path) => mount + path))
  const may = useGrants('', [`${own}intermediate/set-signed`, ...paths])
  if (!may || lists.some((list) => list.isPending)) return undefined
  return all.flatMap(({ mount, issuer }) => {
    const path = signingPath(issuer, (below, what) => may(mount + below, what))
    return path ? [{ mount, path, value: mount + issuer.id, label: `${issuer.label} in ${mount}` }] : []
  })
}

/** Signs a CSR with an issuer of this server, and imports the result. `onSigned` keeps the certificate in case the import fails. */
export function SignHere({ mount, csr, onSigned }: { mount: string; csr: string; onSigned: (pem: string) => void }) {
  const signers = useSigners(mount)
  const importing = useImport(mount)
  const propose = useProposeName(mount)
  const [chosen, choose] = useState<string>()
  const [ttl, setTtl] = useState('1825d')
  const [typedName, setName] = useState<string>()
  const name = typedName ?? propose(csrName(csr))
  const signer = signers?.find((s) => s.value === chosen) ?? signers?.[0]
  if (!signers) return <Loading />
  if (!signer) return <Card title="2. Sign it here">This server has no issuer that you can sign with. Have another CA sign the CSR.</Card>
  const sign = async () => {
    const data = await signIntermediate(signer.mount, signer.path, toBody(schema, { csr, use_csr_values: 'true', ttl }))
    const pem = joinPem([data.certificate, ...(data.ca_chain ?? [])])
    onSigned(pem)
    await importing.signed(pem, name)
  }
  return (
    <Card title="2. Sign it here" about="An issuer on this server signs the CSR. The signed certificate is then imported into this engine.">
      <ActForm action="Sign and import" onSubmit={sign}>
        <Select label="Sign with" field="issuer_ref" value={signer.value} onChange={choose} options={signers} />
        <TextField
          label="TTL"
          field="ttl"
          value={ttl}
          onChange={setTtl}
          code
          hint="Such as 1825d for five years. It is sent as not_after, so the engine’s max TTL does not apply. The intermediate cannot outlive its issuer."
        />
        {importing.mayName && <IssuerNameField value={name} onChange={setName} />}
      </ActForm>
    </Card>
  )
}
