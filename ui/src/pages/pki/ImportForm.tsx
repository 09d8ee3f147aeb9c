import { type ComponentProps, useState } from 'react'
import { TextField } from '../../kit'
import { ActForm } from '../../kit/parts'
import { useImport, useProposeName } from './newIssuer'
import { PemInput } from './PemInput'
import { certificateName } from './x509'

type Input = Pick<ComponentProps<typeof PemInput>, 'field' | 'label' | 'hint' | 'secret' | 'value' | 'onChange'>

/** Imports PEM text as an issuer. It proposes a name from the first certificate. */
export function ImportForm({ mount, kind, action, ...input }: Input & { mount: string; kind: 'signed' | 'bundle'; action: string }) {
  const importing = useImport(mount)
  const propose = useProposeName(mount)
  const [typed, setTyped] = useState<string>()
  const pem = input.value
  const name = typed ?? propose(certificateName(pem))
  return (
    <ActForm action={action} unsaved={!!pem} disabled={!pem.trim()} onSubmit={() => importing[kind](pem, name)}>
      <PemInput {...input} placeholder="-----BEGIN CERTIFICATE-----" />
      {importing.mayName && (
        <div className="form-grid">
          <IssuerNameField value={name} onChange={setTyped} />
        </div>
      )}
    </ActForm>
  )
}

export const IssuerNameField = (props: { value: string; onChange: (name: string) => void }) => (
  <TextField {...props} label="Issuer name" hint="A short name that identifies the issuer in lists, roles and API paths." />
)
