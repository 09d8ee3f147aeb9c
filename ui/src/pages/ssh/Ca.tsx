import { queryOptions, useQuery, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { raw, remove } from '../../api/client'
import { isMissing } from '../../api/errors'
import type { Confirmed } from '../../api/permits'
import { useMay, useNamespace } from '../../api/queries'
import { useAddress } from '../../api/useAddress'
import { Button, Confirm, TextField, toast } from '../../kit'
import { Card, Loaded, Snippet } from '../../kit/parts'
import { engineKey } from '../engines/records'
import { CaSetup } from './CaSetup'
import { downloadCa, trustedKeysFile } from './commands'

/** The CA's public key; null if there is no CA. Unlike config/ca, this route needs no permission. */
export const caPublicKey = (mount: string) =>
  queryOptions({
    queryKey: [...engineKey(mount), 'public_key'],
    queryFn: ({ signal }) =>
      raw('GET', `${mount}public_key`, { signal }).then(
        async (response) => (await response.text()).trim(),
        (e) => (isMissing(e) ? null : Promise.reject(e)),
      ),
  })

/** The engine's CA and how to trust it, or the form that sets it up. */
export function Ca({ mount }: { mount: string }) {
  const found = useQuery(caPublicKey(mount))
  return <Loaded of={found}>{(key) => (key === null ? <CaSetup mount={mount} /> : <Trust mount={mount} publicKey={key} />)}</Loaded>
}

function Trust({ mount, publicKey }: { mount: string; publicKey: string }) {
  const namespace = useNamespace()
  const address = useAddress()
  const [hosts, setHosts] = useState('')
  const patterns = hosts.split(/[\s,]+/).filter(Boolean)
  return (
    <div className="stack wrap-snippets">
      <Card title="Public key" actions={<DeleteCa mount={mount} />}>
        <Snippet title="Public key of the CA" text={publicKey} plain />
      </Card>
      <Card title="Let users log in" about="Do this on each host, as root. Then reload sshd.">
        <Snippet title="Download the key" text={downloadCa(address, namespace, mount)} />
        <Snippet title="Add to sshd_config" text={`TrustedUserCAKeys ${trustedKeysFile}`} />
      </Card>
      <Card title="Recognize hosts" about="If this CA signs a host’s key, SSH clients can trust that host without asking the user to confirm a fingerprint.">
        <div className="form-grid">
          <TextField label="Hosts" hint="Host name patterns, separated by commas." placeholder="*.example.com" value={hosts} onChange={setHosts} code />
        </div>
        <Snippet title="Add to known_hosts" text={`@cert-authority ${patterns.join(',') || '*.example.com'} ${publicKey}`} />
      </Card>
    </div>
  )
}

function DeleteCa({ mount }: { mount: string }) {
  const client = useQueryClient()
  const [asking, setAsking] = useState(false)
  if (!useMay(`${mount}config/ca`, 'delete')) return null
  const run = async (confirmed: Confirmed) => {
    await remove(`${mount}config/ca`, confirmed)
    toast('The CA was deleted.')
    await client.invalidateQueries({ queryKey: engineKey(mount) })
  }
  return (
    <>
      <Button small icon="trash" onPress={() => setAsking(true)}>
        Delete CA
      </Button>
      {asking && (
        <Confirm title={`Delete the CA of ${mount}?`} action="Delete" typed={mount.slice(0, -1)} onClose={() => setAsking(false)} run={run}>
          The CA’s private key is deleted. Only a snapshot or an export of the whole cluster can bring it back. This engine cannot sign keys until you set up a
          new CA. Every host must then trust the new CA. Existing certificates stay valid on hosts that trust the old key.
        </Confirm>
      )}
    </>
  )
}
