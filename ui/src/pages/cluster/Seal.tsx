import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { read, write } from '../../api/client'
import { sealStatus, useMay } from '../../api/queries'
import { Button, Confirm, Loading, toast } from '../../kit'
import { Card, Facts, seconds } from '../../kit/parts'
import { When } from '../../kit/When'
import { GenerateRoot, Rekey } from './Ceremonies'
import { SealTable, SealWarnings } from './SealHealth'

/** What protects everything that is stored. */
export function Seal() {
  const { data } = useQuery(sealStatus)
  const [ask, setAsk] = useState(false)
  const maySeal = useMay('sys/seal', 'update', 'sudo')
  const mayRekey = useMay(data?.recovery_seal ? 'sys/rekey-recovery-key/init' : 'sys/rekey/init', 'read', 'sudo')
  const mayRoot = useMay('sys/generate-root/attempt', 'read', 'sudo')
  if (!data) return <Loading />
  return (
    <div className="stack">
      <Card
        title="This node"
        actions={
          maySeal && (
            <Button look="danger" small icon="lock" onPress={() => setAsk(true)}>
              Seal this node…
            </Button>
          )
        }
      >
        <Facts
          of={[
            ['Seal', data.type],
            ['State', data.sealed ? 'sealed' : 'unsealed'],
            [data.recovery_seal ? 'Recovery keys' : 'Unseal keys', `${data.t} of ${data.n} shares`],
            [
              'If every seal fails',
              data.recovery_seal &&
                (data.shares_unseal ? 'The recovery keys can unseal a node and decrypt every snapshot.' : 'The recovery keys cannot decrypt any data.'),
            ],
            ['Storage', data.storage_type],
            ['Cluster', data.cluster_name],
            ['Cluster ID', data.cluster_id && <code className="break">{data.cluster_id}</code>],
          ]}
        />
      </Card>
      {data.seals && (
        <Card title="Seals" about="Each node checks its own seals. These results come from the node that serves this page.">
          <div className="stack-s">
            <SealWarnings status={data} />
            <SealTable seals={data.seals} />
          </div>
        </Card>
      )}
      <EncryptionKey />
      {mayRekey && <Rekey recovery={data.recovery_seal} n={data.n} t={data.t} />}
      {mayRoot && <GenerateRoot />}
      {ask && (
        <Confirm
          title="Seal this node?"
          action="Seal"
          typed="seal"
          onClose={() => setAsk(false)}
          run={(confirmed) => write('sys/seal', {}, confirmed).then(() => undefined)}
        >
          The node discards its keys and serves no requests until {data.t}{' '}
          {data.recovery_seal ? 'recovery key shares are entered, or the server is restarted' : 'shares are entered again'}. If it is the active node, another
          node takes over.
        </Confirm>
      )}
    </div>
  )
}

function EncryptionKey() {
  const client = useQueryClient()
  const mayRead = useMay('sys/key-status', 'read')
  const mayConfig = useMay('sys/rotate/config', 'read')
  const mayRotate = useMay('sys/rotate', 'update', 'sudo')
  const { data: key } = useQuery({ queryKey: ['seal', 'key'], enabled: mayRead, queryFn: async () => (await read('sys/key-status')).data })
  const { data: config } = useQuery({ queryKey: ['seal', 'rotate'], enabled: mayConfig, queryFn: async () => (await read('sys/rotate/config')).data })
  const [ask, setAsk] = useState(false)
  if (!mayRead) return null
  return (
    <Card
      title="Encryption key"
      actions={
        mayRotate && (
          <Button small icon="refresh" onPress={() => setAsk(true)}>
            Rotate…
          </Button>
        )
      }
    >
      {!key ? (
        <Loading />
      ) : (
        <Facts
          of={[
            ['Version', key.term],
            ['Since', <When at={key.install_time} />],
            ['Used for', `${key.encryptions.toLocaleString('en')} encryptions`],
            [
              'Automatic rotation',
              config &&
                (config.enabled
                  ? `before ${config.max_operations.toLocaleString('en')} encryptions${config.interval ? `, and every ${seconds(String(config.interval))}` : ''}`
                  : 'off'),
            ],
          ]}
        />
      )}
      {ask && (
        <Confirm
          title="Rotate the encryption key?"
          action="Rotate"
          look="primary"
          onClose={() => setAsk(false)}
          run={async (confirmed) => {
            await write('sys/rotate', {}, confirmed)
            await client.invalidateQueries({ queryKey: ['seal'] })
            toast('Rotated. New data is encrypted with the new key.')
          }}
        >
          New data is encrypted with a new key. Old keys are kept to decrypt existing data. Clients are not affected.
        </Confirm>
      )}
    </Card>
  )
}
