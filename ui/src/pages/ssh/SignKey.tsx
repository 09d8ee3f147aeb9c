import { useState } from 'react'
import { FileTrigger } from 'react-aria-components'
import { writeIn } from '../../api/client'
import { Button, TextArea, warn } from '../../kit'
import { ActForm, Card } from '../../kit/parts'
import { Fields } from '../../kit/SchemaForm'
import { FieldError } from '../../kit/wrong'
import { describeLimits } from './keyLimits'
import { isPrivateKey, publicKeyOf } from './keys'
import { type RoleUse, useCertificateRequest } from './request'
import { type Signed, SignedKey } from './SignedKey'

/** The text of a public key, and the name of its file if it came from one. */
interface KeyInput {
  text: string
  file?: string
}

const notPublicKey = 'This is not a public key. Paste the contents of a .pub file, such as “ssh-ed25519 AAAA…”.'

/** Signs the user's public key. Only text in the form of a public key is ever sent. */
export function SignKey({ mount, role, stored }: RoleUse) {
  const request = useCertificateRequest(stored)
  const [key, setKey] = useState<KeyInput>({ text: '' })
  const [signed, setSigned] = useState<Signed>()
  const sign = async () => {
    setSigned(undefined)
    const publicKey = publicKeyOf(key.text)
    if (!publicKey) throw new FieldError('public_key', notPublicKey)
    const { data, warnings } = await writeIn('ssh', mount, `sign/${role}`, { ...request.body(), public_key: publicKey })
    warn(warnings)
    setSigned({ ...data, file: key.file?.replace(/\.pub$/, '') })
  }
  return (
    <div className="stack">
      <Card title="Sign my key" about="Get a short-lived certificate for a key that you already have.">
        <ActForm action="Sign" onSubmit={sign}>
          <PublicKeyField value={key.text} limits={describeLimits(stored)} onChange={setKey} />
          <Fields {...request.props} />
        </ActForm>
      </Card>
      {signed && <SignedKey key={signed.serial_number} signed={signed} />}
    </div>
  )
}

/** The largest public key, RSA with 8192 bits, has about 1.4 KiB. */
const maxFileSize = 64 * 1024

/** Drops a private key at once, so that it is neither shown nor kept. */
function PublicKeyField({ value, limits, onChange }: { value: string; limits: string; onChange: (key: KeyInput) => void }) {
  const [refusal, setRefusal] = useState<string>()
  const accept = (key: KeyInput) => {
    const isPrivate = isPrivateKey(key.text)
    setRefusal(isPrivate ? 'This is a private key. The key was not sent to the server. Use the file whose name ends in .pub.' : undefined)
    onChange(isPrivate ? { text: '' } : key)
  }
  const load = async (file?: File) => {
    if (!file) return
    if (file.size > maxFileSize) return setRefusal(notPublicKey)
    accept({ text: await file.text(), file: file.name })
  }
  return (
    <div className="stack-s">
      <TextArea
        label="Public key"
        field="public_key"
        hint={limits ? `The content of a .pub file. ${limits}` : 'The content of a .pub file, such as ~/.ssh/id_ed25519.pub.'}
        placeholder={limits ? undefined : 'ssh-ed25519 AAAA…'}
        problem={refusal}
        rows={3}
        value={value}
        onChange={(text) => accept({ text })}
        required
        code
      />
      <div>
        <FileTrigger onSelect={(files) => void load(files?.[0]).catch(() => setRefusal('The file could not be read. Paste its content instead.'))}>
          <Button small icon="folder">
            Choose a file…
          </Button>
        </FileTrigger>
      </div>
    </div>
  )
}
