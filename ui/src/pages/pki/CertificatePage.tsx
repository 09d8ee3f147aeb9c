import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { writeIn } from '../../api/client'
import { isMissing } from '../../api/errors'
import { useMay } from '../../api/queries'
import { Badge, Button, Confirm, Empty, PageHead, toast } from '../../kit'
import { Card, Facts, Loaded } from '../../kit/parts'
import { When } from '../../kit/When'
import { commonName } from './names'
import { Back, certificateFacts, Pem } from './parts'
import { certificate, useRefresh } from './pki'

export function CertificatePage({ mount, serial }: { mount: string; serial: string }) {
  const found = useQuery(certificate(mount, serial))
  if (isMissing(found.error))
    return (
      <Empty icon="key" title="There is no such certificate">
        <p>Either the role that issued the certificate does not store certificates, or a tidy operation deleted the certificate after it expired.</p>
      </Empty>
    )
  const name = commonName(found.data?.subject) || serial
  return (
    <Loaded of={found}>
      {(c) => (
        <div>
          <PageHead
            above={<Back mount={mount} />}
            title={<span className="break">{name}</span>}
            about={<span className="row">Certificate{!!c.revocation_time && <Badge kind="bad">revoked</Badge>}</span>}
          >
            {!c.revocation_time && <Revoke mount={mount} serial={serial} name={name} />}
          </PageHead>
          <Card title="About this certificate">
            <Facts of={[...certificateFacts(c), ['Revoked', !!c.revocation_time && <When at={c.revocation_time * 1000} />]]} />
            <Pem title="Certificate" text={c.certificate} file="certificate.pem" />
          </Card>
        </div>
      )}
    </Loaded>
  )
}

function Revoke({ mount, serial, name }: { mount: string; serial: string; name: string }) {
  const refresh = useRefresh(mount)
  const may = useMay(`${mount}revoke`, 'update')
  const [asking, ask] = useState(false)
  if (!may) return null
  return (
    <>
      <Button icon="trash" onPress={() => ask(true)}>
        Revoke…
      </Button>
      {asking && (
        <Confirm
          title="Revoke this certificate?"
          action="Revoke"
          onClose={() => ask(false)}
          run={async (confirmed) => {
            const response = await writeIn('pki', mount, 'revoke', { serial_number: serial }, confirmed)
            await refresh()

            // For an expired certificate, the response has only a warning.
            const warnings = response?.warnings ?? []
            if (response?.data) toast(['Revoked.', ...warnings].join(' '))
            else toast(['Not revoked.', ...warnings].join(' '), 'bad')
          }}
        >
          Clients that check the CRL or OCSP will reject this certificate (<span className="break">{name}</span>). If CRLs are rebuilt only on a schedule,
          rotate them to list it now. This cannot be undone.
        </Confirm>
      )}
    </>
  )
}
