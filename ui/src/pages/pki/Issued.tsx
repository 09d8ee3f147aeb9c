import { useEffect, useRef, useState } from 'react'
import type { PkiCertificateInfo } from '../../api/generated'
import { Button, CopyButton, Note } from '../../kit'
import { ShownOnce } from '../../kit/leaving'
import { Card, Facts } from '../../kit/parts'
import { When } from '../../kit/When'
import { joinPem, PageLink, Pem, savePem } from './parts'
import { certificateName } from './x509'

/** A new certificate with its chain. A private key exists only in this page's memory. */
export function Issued({ mount, certificate }: { mount: string; certificate: PkiCertificateInfo }) {
  const { serial_number: serial, private_key: key, issuing_ca: ca } = certificate
  const chain = certificate.ca_chain ?? (ca ? [ca] : [])
  const name = certificateName(certificate.certificate)
  const top = useRef<HTMLDivElement>(null)
  // The form's button may be far below.
  useEffect(() => void top.current?.scrollIntoView({ block: 'nearest' }), [])
  const link = (
    <PageLink mount={mount} at={`certs/${serial}`}>
      <code>{serial}</code>
    </PageLink>
  )
  return (
    <div role="status" ref={top}>
      <Card title={<span className="break">{name ? `Certificate for ${name}` : 'New certificate'}</span>}>
        {key && <Note kind="warn">The private key is not stored and not shown again. Copy or download it now.</Note>}
        <Facts
          of={[
            ['Serial number', link],
            ['Expires', <When at={certificate.expiration * 1000} />],
            ['Private key', key && <PrivateKey pem={key} />],
          ]}
        />
        <div className="pems">
          <Pem title="Certificate" text={certificate.certificate} file="certificate.pem" />
          {chain.length > 0 && <Pem title="Chain" text={joinPem(chain)} file="chain.pem" />}
        </div>
      </Card>
    </div>
  )
}

function PrivateKey({ pem }: { pem: string }) {
  const [shown, show] = useState(false)
  return (
    <div className="stack-s">
      <span className="row">
        {!shown && <code>{'•'.repeat(16)}</code>}
        <Button look="quiet" small icon={shown ? 'eyeOff' : 'eye'} aria-label={`${shown ? 'Hide' : 'Show'} the private key`} onPress={() => show(!shown)} />
        <CopyButton text={pem} what="private key" secret />
        <Button look="quiet" small icon="download" aria-label="Download private key" onPress={() => savePem('private-key.pem', pem)} />
      </span>
      <ShownOnce secret={pem} what="private key" />
      {shown && (
        <div className="code-box pem">
          <pre tabIndex={0} role="group" aria-label="Private key">
            {pem}
          </pre>
        </div>
      )}
    </div>
  )
}
