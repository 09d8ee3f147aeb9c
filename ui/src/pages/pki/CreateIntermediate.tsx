import { useState } from 'react'
import type { Formed } from '../../api/answers'
import { writeIn } from '../../api/client'
import { Note, PageHead, warn } from '../../kit'
import { ShownOnce } from '../../kit/leaving'
import { Card } from '../../kit/parts'
import { Allowed } from '../../kit/Settings'
import { intermediateHints } from './hints'
import { ImportForm } from './ImportForm'
import { Back, Pem } from './parts'
import { RequestForm, types } from './RequestForm'
import { SignHere } from './SignHere'

/**
 * Creates an intermediate: it generates a key and a CSR, has the CSR signed here or elsewhere, and imports the certificate.
 * The key stays in the engine, so the user can return with the certificate later.
 */
export function CreateIntermediate({ mount }: { mount: string }) {
  const [csr, setCsr] = useState('')
  const [signed, setSigned] = useState('')
  return (
    <div>
      <PageHead
        above={<Back mount={mount} />}
        title="Create an intermediate"
        about="An intermediate is an issuer signed by another CA. The intermediate issues certificates, so you rarely need the root’s key."
      />
      <div className="stack">
        {csr ? (
          <Card title="1. Generate a CSR">
            <Note>The CSR is not shown again. To have another CA sign it, download the CSR now. Later, import the signed certificate here.</Note>
            <Pem title="CSR" text={csr} file="intermediate.csr" />
            {!signed && <ShownOnce secret={csr} what="CSR" />}
          </Card>
        ) : (
          <GenerateCsr mount={mount} onDone={setCsr} />
        )}
        {csr && <SignHere mount={mount} csr={csr} onSigned={setSigned} />}
        <Card title={csr ? 'Or import a certificate from another CA' : '2. Import the certificate'}>
          <Allowed path={`${mount}intermediate/set-signed`} what="update" to="not import a signed certificate here">
            <ImportForm
              mount={mount}
              kind="signed"
              action="Import certificate"
              field="certificate"
              label="Signed certificate"
              hint="The certificate in PEM, followed by its chain up to the root."
              value={signed}
              onChange={setSigned}
            />
          </Allowed>
        </Card>
      </div>
    </div>
  )
}

function GenerateCsr({ mount, onDone }: { mount: string; onDone: (csr: string) => void }) {
  const send = async (body: Formed) => {
    const { data, warnings } = await writeIn('pki', mount, 'intermediate/generate/internal', body)
    warn(warnings)
    onDone(data.csr)
  }
  return (
    <Card
      title="1. Generate a CSR"
      about="The new key leaves the server only in snapshots and exports of the whole cluster. If you already have the signed certificate, skip to step 2."
    >
      <Allowed path={`${mount}intermediate/generate/internal`} what="update" to="not generate a CSR here">
        <RequestForm
          mount={mount}
          route="intermediate/generate/{type}"
          action="Generate CSR"
          hints={intermediateHints}
          first={{ common_name: types.string, key_type: types.keyType }}
          required={['common_name']}
          send={send}
        />
      </Allowed>
    </Card>
  )
}
