import { TextArea, toast } from '../../kit'
import { FileInput } from '../../kit/FileInput'
import { SecretArea } from '../../kit/SecretArea'

/** Far more than any CSR or chain needs. A larger file is the wrong one, and would freeze the field. */
const maxFileSize = 1 << 20

/** A field for PEM text, which is pasted or read from a file. */
export function PemInput({
  secret,
  ...props
}: {
  field: string
  label: string
  hint: string
  placeholder: string
  value: string
  onChange: (text: string) => void
  secret?: boolean
}) {
  const Area = secret ? SecretArea : TextArea
  const load = async (file: File) =>
    file.size > maxFileSize ? toast(`${file.name} is too large. Choose a PEM file.`, 'bad') : props.onChange(await file.text())
  return (
    <div className="stack-s pem-input">
      <Area {...props} rows={6} code required />
      <FileInput onChoose={load} />
    </div>
  )
}
