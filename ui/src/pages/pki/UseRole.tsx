import { useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { type Envelope, writeIn } from '../../api/client'
import type { PkiCertificateInfo } from '../../api/generated'
import { warn } from '../../kit'
import { mayDiscard } from '../../kit/leaving'
import { Card, Snippet } from '../../kit/parts'
import { Cancelled } from '../../kit/useAct'
import { useCommands } from '../engines/commands'
import { engineKey } from '../engines/records'
import { leafHints } from './hints'
import { Issued } from './Issued'
import { KeySnippet } from './KeySnippet'
import { csrCommand, exampleName } from './keyCommands'
import { RequestForm, types } from './RequestForm'

interface Props {
  mount: string
  role: string
}

/** The card with the latest certificate of a form, and the function that shows a response there. */
function useIssued(mount: string) {
  const client = useQueryClient()
  const [issued, setIssued] = useState<PkiCertificateInfo>()
  const show = async ({ data, warnings }: Envelope<PkiCertificateInfo>) => {
    warn(warnings)
    setIssued(data)
    await client.invalidateQueries({ queryKey: [...engineKey(mount), 'certs'] })
  }
  return [issued && <Issued key={issued.serial_number} mount={mount} certificate={issued} />, show] as const
}

export function IssueCertificate({ mount, role }: Props) {
  const [issued, show] = useIssued(mount)
  return (
    <div className="stack">
      {issued}
      <div className="card pad stack">
        <p className="muted">The server generates a private key and a certificate, and shows the key once.</p>
        <RequestForm
          mount={mount}
          route="issue/{role}"
          action={issued ? 'Issue another' : 'Issue'}
          hints={leafHints}
          first={{ common_name: types.string, ttl: types.duration, alt_names: types.list, ip_sans: types.list }}
          send={async (body) => {
            if (!(await mayDiscard())) throw new Cancelled()
            await show(await writeIn('pki', mount, `issue/${role}`, body))
          }}
        />
      </div>
    </div>
  )
}

const signHints = { ...leafHints, common_name: 'Needed only if the CSR has no common name, or if the role ignores the CSR’s common name.' }

export function SignCsr({ mount, role }: Props) {
  const [issued, show] = useIssued(mount)
  return (
    <div className="stack">
      {issued}
      <div className="card pad stack">
        <p className="muted">The private key stays with you. The role determines which names the certificate may have.</p>
        <RequestForm
          mount={mount}
          route="sign/{role}"
          action={issued ? 'Sign another' : 'Sign'}
          hints={signHints}
          first={{ csr: types.string, ttl: types.duration, common_name: types.string }}
          required={['csr']}
          send={(body) => writeIn('pki', mount, `sign/${role}`, body).then(show)}
        />
      </div>
    </div>
  )
}

export function RoleSnippets({ mount, role, issues, signs }: Props & { issues: boolean; signs: boolean }) {
  const { write, curl } = useCommands(mount)
  // Some roles ignore the CSR's common name.
  const sign = write(`sign/${role}`, `csr=@app.csr common_name=${exampleName}`)
  return (
    <Card title="From a terminal" about={`Replace ${exampleName} with a name that the role allows.`}>
      {issues && <Snippet title="Issue with the CLI" text={write(`issue/${role}`, `common_name=${exampleName}`)} />}
      {issues && <Snippet title="Issue with curl" text={curl(`issue/${role}`, { common_name: exampleName })} />}
      {signs && <KeySnippet mount={mount} role={role} title="Create and sign a CSR" command={(key) => `${csrCommand(key)}\n${sign}`} />}
    </Card>
  )
}
