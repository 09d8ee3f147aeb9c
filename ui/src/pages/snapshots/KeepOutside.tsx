import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { useEffect, useRef } from 'react'
import { read } from '../../api/client'
import { type SealStatus, sealStatus, useMay } from '../../api/queries'
import { Note } from '../../kit'
import { Card, Facts } from '../../kit/parts'
import { autoSeals } from '../cluster/seals'
import { auto, locationOf } from './plans'

function keysToKeep(seal?: SealStatus): [string, string] {
  const shares = `At least ${seal?.t} of the ${seal?.n} shares.`
  if (!seal?.recovery_seal) return ['The unseal keys', `${shares} Without enough shares, nobody can decrypt a snapshot.`]
  if (seal.shares_unseal) return ['The recovery keys', `${shares} These shares are enough to decrypt a snapshot, even if the keys of all seals are lost.`]
  // A TPM cannot open a snapshot on a new machine.
  const portable = { ...seal, seals: seal.seals?.filter((s) => s.type !== 'tpm') }
  return ['The seal’s key', `Keep the key of the ${autoSeals(portable)} seal, and also the recovery keys. Recovery keys alone cannot decrypt a snapshot.`]
}

/** Follows the setup of a bucket: what a restore needs, and what would be lost with the cluster. */
export function KeepOutside({ name, warnings }: { name: string; warnings: string[] }) {
  const { data: seal } = useQuery(sealStatus)
  const { data: plan } = useQuery({
    queryKey: ['snapshots', 'saved', name],
    queryFn: async ({ signal }) => (await read(`${auto}/config/${name}`, { signal })).data,
    enabled: useMay(`${auto}/config/${name}`, 'read', 'sudo'),
    gcTime: 0,
  })
  const top = useRef<HTMLDivElement>(null)
  useEffect(() => top.current?.focus(), [])
  return (
    <div className="stack">
      <div ref={top} tabIndex={-1}>
        <Note kind="good">The server tested its access to the bucket, and saved the schedule {name}.</Note>
      </div>
      {warnings.map((text) => (
        <Note key={text} kind="warn">
          {text}
        </Note>
      ))}
      <Card
        title="Keep these outside the cluster"
        about="A restore needs all three items below. Store them in a password manager or on paper, not only as secrets in this cluster."
      >
        <Facts
          of={[
            [
              'The bucket’s address',
              plan ? (
                <span className="break">
                  <code>{locationOf(plan)}</code>
                  {plan.aws_s3_endpoint && ` at ${plan.aws_s3_endpoint}`}
                  {plan.aws_s3_region && `, region ${plan.aws_s3_region}`}
                </span>
              ) : (
                'The bucket name, prefix, endpoint and region.'
              ),
            ],
            ['The bucket’s credentials', 'The access key ID and the secret access key. The server does not show these credentials again.'],
            keysToKeep(seal),
          ]}
        />
      </Card>
      <div>
        <Link className="button primary" to="/cluster/snapshots">
          Show the schedules
        </Link>
      </div>
    </div>
  )
}
