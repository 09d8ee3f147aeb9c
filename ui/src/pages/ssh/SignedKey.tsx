import { useEffect, useRef, useState } from 'react'
import type { SshSigned } from '../../api/generated'
import { Button, CopyButton, Note, save, TextField } from '../../kit'
import { ShownOnce } from '../../kit/leaving'
import { Card, Facts, Snippet } from '../../kit/parts'
import { When } from '../../kit/When'
import { destination, inSshDirectory } from './commands'
import { parseCertificate } from './keys'

/** A certificate, with its private key if the server generated that. `file` is the name of the private key's file, if it is known. */
export type Signed = SshSigned & { private_key?: string; file?: string }

// For text/plain, browsers add ".txt" to the name.
const download = (name: string, text: string) => save(name, text, 'application/octet-stream')

/** A new certificate: what it allows, its files, and how to use them. */
export function SignedKey({ signed: { signed_key, serial_number, private_key, file } }: { signed: Signed }) {
  const certificate = parseCertificate(signed_key)
  const keyFile = file ?? certificate.usualFile
  const box = useRef<HTMLDivElement>(null)
  useEffect(() => {
    box.current?.scrollIntoView({ block: 'nearest' })
  }, [])
  return (
    <div ref={box} className="wrap-snippets">
      <Card title="Your certificate">
        <div role="status">
          <Facts
            of={[
              ['Principals', certificate.principals.join(', ') || 'Any'],
              ['Expires', <When at={certificate.expires} />],
              ['Extensions', certificate.extensions.join(', ')],
              ['Key ID', <code className="break">{certificate.keyId}</code>],
              ['Serial number', <code className="break">{serial_number}</code>],
            ]}
          />
        </div>
        {private_key && <Note kind="warn">Download the private key now. The server does not store it.</Note>}
        {private_key && <ShownOnce secret={private_key} what="private key" />}
        <div className="row">
          {private_key && (
            <Button look="primary" icon="download" onPress={() => download(keyFile, private_key)}>
              Download private key
            </Button>
          )}
          <Button look="primary" icon="download" onPress={() => download(`${keyFile}-cert.pub`, signed_key)}>
            Download certificate
          </Button>
          <CopyButton text={signed_key} what="certificate" label="Copy certificate" />
        </div>
        {certificate.forHost ? (
          <HostSetup keyFile={keyFile} isNewKey={!!private_key} />
        ) : (
          <LoginCommand keyFile={keyFile} isNewKey={!!private_key} user={certificate.principals[0]} />
        )}
      </Card>
    </div>
  )
}

interface Files {
  keyFile: string
  isNewKey: boolean
}

function LoginCommand({ keyFile, isNewKey, user }: Files & { user?: string }) {
  const [host, setHost] = useState('')
  const key = inSshDirectory(keyFile)
  const login = `ssh -i ${key} ${destination(user, host.trim() || 'HOST')}`
  return (
    <>
      <p className="break">
        Save {isNewKey ? 'both files' : 'the certificate'} in <code>~/.ssh/</code>. SSH finds <code>{keyFile}-cert.pub</code> next to the private key.
      </p>
      <div className="form-grid">
        <TextField label="Host" hint="Used only to fill in the command below." placeholder="host.example.com" value={host} onChange={setHost} code />
      </div>
      <Snippet title="Log in" text={isNewKey ? `chmod 600 ${key}\n${login}` : login} />
    </>
  )
}

function HostSetup({ keyFile, isNewKey }: Files) {
  const option = (name: string, file: string) => `${name} ${/^[\w@.-]+$/.test(file) ? `/etc/ssh/${file}` : JSON.stringify(`/etc/ssh/${file}`)}`
  const lines = [...(isNewKey ? [option('HostKey', keyFile)] : []), option('HostCertificate', `${keyFile}-cert.pub`)]
  return (
    <>
      <p>
        Save {isNewKey ? 'both files, with mode 600,' : 'the certificate'} in <code>/etc/ssh/</code> on the host. Then add the lines below to sshd_config, and
        reload sshd.
      </p>
      <Snippet title="sshd_config" text={lines.join('\n')} />
    </>
  )
}
