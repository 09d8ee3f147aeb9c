import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { readIn, writeIn } from '../../api/client'
import type { Confirmed } from '../../api/permits'
import type { Fields } from '../../api/records'
import type { May } from '../../api/useGrants'
import { Button, Confirm, Select, toast } from '../../kit'
import type { Question } from '../../kit/guard'
import { Card, Facts, Loaded } from '../../kit/parts'
import type { Values } from '../../kit/SchemaForm'
import { When } from '../../kit/When'
import { useCommands } from '../engines/commands'
import { engineKey } from '../engines/records'
import { ConfigCard } from './ConfigCard'
import { crlHints } from './configHints'
import { Copyable, savePem, ValidUntil } from './parts'
import { type Issuer, issuers, unlessMissing, useRefresh } from './pki'
import { crlSummary } from './x509'

function confirmDisabling(values: Values, stored: Fields): Question | undefined {
  const disabled = Object.entries({ disable: 'the CRL', ocsp_disable: 'OCSP' }).filter(([field]) => values[field] === 'true' && !stored[field])
  if (disabled.length === 0) return undefined
  const what = disabled.map(([, label]) => label).join(' and ')
  return { title: `Disable ${what}?`, text: `Clients that rely on ${what} will no longer learn that a certificate is revoked.`, action: 'Disable' }
}

export function CrlTab({ mount, may }: { mount: string; may: May }) {
  const found = useQuery({ ...issuers(mount), select: (all) => all.filter((i) => i.key_id) })
  const [chosen, choose] = useState<string>()
  const mayRotate = may('crl/rotate', 'update') || may('crl/rotate', 'read')
  return (
    <div className="stack">
      <Card title="Current CRL" actions={mayRotate && !!found.data?.length && <Rotate mount={mount} byRead={!may('crl/rotate', 'update')} />}>
        <Loaded of={found}>
          {(all) => {
            const issuer = all.find((i) => i.id === chosen) ?? all[0]
            if (!issuer) return <p className="muted">There is no certificate revocation list (CRL) until the engine has an issuer with a key.</p>
            return (
              <>
                {all.length > 1 && (
                  <div className="form-grid">
                    <Select label="Issuer" value={issuer.id} onChange={choose} options={all.map((i) => ({ value: i.id, label: i.label }))} />
                  </div>
                )}
                <CurrentCrl mount={mount} issuer={issuer} />
              </>
            )
          }}
        </Loaded>
      </Card>
      {may('config/crl', 'read') && (
        <ConfigCard
          mount={mount}
          path="config/crl"
          title="CRL and OCSP settings"
          hints={crlHints}
          first={['expiry', 'auto_rebuild']}
          confirm={confirmDisabling}
        />
      )}
    </div>
  )
}

function CurrentCrl({ mount, issuer }: { mount: string; issuer: Issuer }) {
  const { base } = useCommands(mount)
  const found = useQuery({
    queryKey: [...engineKey(mount), 'crl', issuer.id],
    refetchOnWindowFocus: false, // a CRL can have megabytes
    queryFn: async ({ signal }) => {
      const pem = (await unlessMissing(readIn('pki', mount, `issuer/${issuer.id}/crl`, { signal })))?.data.crl
      return pem ? { pem, ...crlSummary(pem) } : null
    },
  })
  return (
    <Loaded of={found}>
      {(crl) =>
        crl ? (
          <>
            <Facts
              of={[
                ['Signed by', issuer.label],
                ['Revoked certificates', crl.revoked.toLocaleString('en')],
                ['CRL number', crl.number],
                ['Issued', crl.issued && <When at={crl.issued} />],
                ['Valid until', crl.issued && crl.expires && <ValidUntil from={crl.issued} until={crl.expires} />],
                ['Public URL', <Copyable text={`${base}/issuer/${issuer.issuer_name || issuer.id}/crl/der`} what="URL" />],
              ]}
            />
            <div>
              <Button icon="download" onPress={() => savePem(`${issuer.label}.crl.pem`, crl.pem)}>
                Download CRL
              </Button>
            </div>
          </>
        ) : (
          <p className="muted">{issuer.label} publishes no CRL, because its settings do not allow CRL signing.</p>
        )
      }
    </Loaded>
  )
}

/** Vault rotates on a read, so policies often grant only that. */
function Rotate({ mount, byRead }: { mount: string; byRead: boolean }) {
  const refresh = useRefresh(mount)
  const [asking, ask] = useState(false)
  const run = async (confirmed: Confirmed) => {
    await (byRead ? readIn('pki', mount, 'crl/rotate') : writeIn('pki', mount, 'crl/rotate', {}, confirmed))
    await refresh()
    toast('CRLs rotated.')
  }
  return (
    <>
      <Button small icon="refresh" onPress={() => ask(true)}>
        Rotate…
      </Button>
      {asking && (
        <Confirm title="Rotate the CRLs?" action="Rotate" look="primary" run={run} onClose={() => ask(false)}>
          Every issuer that may sign CRLs signs a new one, which includes the latest revocations. Clients may keep a cached CRL until it expires.
        </Confirm>
      )}
    </>
  )
}
