import { useState } from 'react'
import { PageHead } from '../../kit'
import { Allowed } from '../../kit/Settings'
import { ImportForm } from './ImportForm'
import { Back } from './parts'

export function ImportIssuer({ mount }: { mount: string }) {
  const [bundle, setBundle] = useState('')
  return (
    <div>
      <PageHead
        above={<Back mount={mount} />}
        title="Import a CA"
        about="Use an existing CA as an issuer. The issuer can sign only if you include the CA’s private key."
      />
      <Allowed path={`${mount}issuers/import/bundle`} what="update" to="not import a CA here">
        <div className="card pad">
          <ImportForm
            mount={mount}
            kind="bundle"
            action="Import"
            field="pem_bundle"
            label="PEM bundle"
            hint="The CA’s certificate, then its chain, then the CA’s unencrypted private key."
            secret
            value={bundle}
            onChange={setBundle}
          />
        </div>
      </Allowed>
    </div>
  )
}
