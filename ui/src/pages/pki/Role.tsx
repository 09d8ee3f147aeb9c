import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { useState } from 'react'
import { remove, writeIn } from '../../api/client'
import { isMissing } from '../../api/errors'
import type { PkiCertificateInfo } from '../../api/generated'
import { useMay } from '../../api/queries'
import type { Schema } from '../../api/schema'
import { Button, Confirm, CopyButton, Empty, Note, PageHead, save, warn } from '../../kit'
import { ActForm, Card, Facts, Snippet } from '../../kit/parts'
import { current, initial, toBody, type Values } from '../../kit/SchemaForm'
import { Described, Fold, Settings } from '../../kit/Settings'
import { When } from '../../kit/When'
import { Back, joined, To } from './links'
import { role } from './pki'

/** A role: certificates by it, and what it allows; without a name a new one. */
export function Role({ mount, name }: { mount: string; name: string }) {
  const client = useQueryClient()
  const navigate = useNavigate()
  const [ask, setAsk] = useState(false)
  const mayDelete = useMay(name && `${mount}roles/${name}`, 'delete')
  const found = useQuery({ ...role(mount, name), enabled: !!name })
  if (isMissing(found.error))
    return (
      <Empty icon="people" title="There is no such role">
        <p>It may have been deleted.</p>
      </Empty>
    )
  const saved = async (at: string, isNew: boolean) => {
    await client.invalidateQueries({ queryKey: ['pki', mount] })
    if (isNew) void navigate({ to: '/secrets/$mount/show/$', params: { mount, _splat: `roles/${at}` }, ignoreBlocker: true })
  }
  return (
    <div>
      <PageHead
        above={<Back mount={mount} />}
        title={name || 'Create a role'}
        about={name ? 'Role' : 'Defines the names and the lifetime of the certificates that it issues.'}
      >
        {mayDelete && (
          <Button icon="trash" onPress={() => setAsk(true)}>
            Delete
          </Button>
        )}
      </PageHead>
      <div className="stack">
        {name && <Issue mount={mount} name={name} />}
        <Settings
          one="role"
          under={`${mount}roles/`}
          name={name}
          replaces
          first={['allowed_domains', 'allow_subdomains', 'allow_bare_domains', 'allow_ip_sans', 'ttl', 'max_ttl', 'key_type', 'key_bits']}
          skip={['name']}
          tall={(field) => field === 'policy_identifiers'} // a single line would join the OIDs into one
          found={found}
          saved={saved}
          shown={(_, v) => v !== null && (Array.isArray(v) ? v.join(', ') : String(v))}
        />
      </div>
      {ask && (
        <Confirm
          title={`Delete ${name}?`}
          action="Delete"
          typed={name}
          onClose={() => setAsk(false)}
          run={async (confirmed) => {
            await remove(`${mount}roles/${name}`, confirmed)
            await client.invalidateQueries({ queryKey: ['pki', mount], refetchType: 'none' })
            void navigate({ to: '/secrets/$mount/list/$', params: { mount, _splat: '' }, ignoreBlocker: true })
          }}
        >
          Certificates issued with it stay valid until they expire or are revoked.
        </Confirm>
      )}
    </div>
  )
}

// What is asked of whoever may not read the server's own description of the rest.
const least: Schema = {
  properties: {
    common_name: { type: 'string' },
    alt_names: { type: 'array', items: { type: 'string' } },
    ip_sans: { type: 'array', items: { type: 'string' } },
    ttl: { type: 'string', format: 'duration' },
  },
}

/** Makes a certificate and its key, which is in this page's memory alone. */
function Issue({ mount, name }: { mount: string; name: string }) {
  const client = useQueryClient()
  const may = useMay(`${mount}issue/${name}`, 'update')
  const [typed, setTyped] = useState<Values>()
  const [made, setMade] = useState<PkiCertificateInfo>()
  if (!may) return null
  return (
    <Card title="Issue a certificate" about="The server creates a private key and a certificate, and shows the key once.">
      <div className="stack">
        {made && <Made mount={mount} of={made} />}
        <Described at={`/${mount}issue/{role}`} command={`vault write ${mount}issue/${name} …`} instead={least}>
          {(schema) => {
            const values = typed ?? initial(schema, {})
            return (
              <ActForm
                action={made ? 'Issue another' : 'Issue'}
                label="certificate"
                unsaved={!!typed}
                fields={current(schema)}
                onSubmit={async () => {
                  const answer = await writeIn('pki', mount, `issue/${name}`, toBody(schema, values))
                  warn(answer.warnings)
                  setMade(answer.data)
                  setTyped(undefined)
                  await client.invalidateQueries({ queryKey: ['pki', mount, 'certs'] })
                }}
              >
                <Fold
                  schema={schema}
                  values={values}
                  onChange={setTyped}
                  skip={['role', 'format', 'private_key_format']}
                  first={['common_name', 'alt_names', 'ip_sans', 'ttl']}
                />
              </ActForm>
            )
          }}
        </Described>
      </div>
    </Card>
  )
}

function Made({ mount, of }: { mount: string; of: PkiCertificateInfo }) {
  const [revealed, reveal] = useState(false)
  const chain = of.ca_chain ?? (of.issuing_ca ? [of.issuing_ca] : [])
  return (
    <div role="status" className="stack">
      <Note kind="warn">The private key is not stored and not shown again. Copy or download it now.</Note>
      <Facts
        of={[
          [
            'Serial number',
            <To mount={mount} at={`certs/${of.serial_number}`}>
              <code className="break">{of.serial_number}</code>
            </To>,
          ],
          ['Expires', <When at={of.expiration * 1000} />],
          [
            'Private key',
            of.private_key && (
              <span className="row">
                {!revealed && <code>{'•'.repeat(16)}</code>}
                <Button
                  look="quiet"
                  small
                  icon={revealed ? 'eyeOff' : 'eye'}
                  aria-label={revealed ? 'Hide the private key' : 'Show the private key'}
                  onPress={() => reveal(!revealed)}
                />
                <CopyButton text={of.private_key} what="private key" secret />
                <Button small onPress={() => save('private-key.pem', of.private_key ?? '', 'application/x-pem-file')}>
                  Download
                </Button>
              </span>
            ),
          ],
        ]}
      />
      {revealed && (
        <div className="code-box">
          <h3>Private key</h3>
          <pre tabIndex={0} role="group" aria-label="Private key">
            {of.private_key}
          </pre>
        </div>
      )}
      <Snippet title="Certificate" text={of.certificate} />
      {chain.length > 0 && <Snippet title="Chain" text={joined(chain)} />}
    </div>
  )
}
