import { type ComponentProps, useState } from 'react'
import { ApiError, explain } from '../../api/errors'
import { capital, TextField } from '../../kit'
import { ActForm } from '../../kit/parts'
import { FieldError } from '../../kit/wrong'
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
  // The PEM text is the request's only parameter.
  const submit = () =>
    importing[kind](pem, name).catch((e) => {
      throw e instanceof ApiError && e.status === 400 ? new FieldError(input.field, capital(explain(e).what)) : e
    })
  return (
    <ActForm action={action} unsaved={!!pem} disabled={!pem.trim()} onSubmit={submit}>
      <PemInput {...input} placeholder="-----BEGIN CERTIFICATE-----" />
      {importing.mayName && <IssuerNameField value={name} onChange={setTyped} />}
    </ActForm>
  )
}

export const IssuerNameField = (props: { value: string; onChange: (name: string) => void }) => (
  <TextField {...props} label="Issuer name" field="issuer_name" hint="A short name that identifies the issuer in lists, roles and API paths." />
)
