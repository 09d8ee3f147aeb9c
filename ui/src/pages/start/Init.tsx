import './start.css'
import { useQuery, useQueryClient } from '@tanstack/react-query'
import { type FormEvent, useState } from 'react'
import { request } from '../../api/client'
import type { SysFounded } from '../../api/generated'
import { sealStatus } from '../../api/queries'
import { Button, Check, Problem, TextArea, TextField } from '../../kit'
import { PgpKeys, pgpBody, pgpHint } from '../../kit/PgpKeys'
import { SealWarnings } from '../cluster/SealHealth'
import { autoSeals } from '../cluster/seals'
import Join from './Join'
import { type Founded, Keep } from './Keep'
import { RestoreInstead, Restoring } from './Restoring'

/** Founds a cluster: asks how the key is shared, shows the shares once, and goes on when they are kept. */
export default function Init({ onFounding }: { onFounding: (on: boolean) => void }) {
  const client = useQueryClient()
  const { data: status } = useQuery(sealStatus)
  const auto = !!status?.recovery_seal
  const [shares, setShares] = useState('5')
  const [threshold, setThreshold] = useState('3')
  const [pgp, setPgp] = useState(false)
  const [keys, setKeys] = useState<string[]>([])
  const [rootKey, setRootKey] = useState('')
  const [busy, setBusy] = useState(false)
  const [problem, setProblem] = useState<unknown>()
  const [joining, setJoining] = useState(false)
  const [founded, setFounded] = useState<Founded>()

  const n = Number(shares),
    t = Number(threshold)
  const wrong = !Number.isInteger(n) || n < 1 || n > 255 ? 'Between 1 and 255.' : undefined
  const wrongT =
    !Number.isInteger(t) || t < 1 || t > n
      ? `Between 1 and ${n}.`
      : n > 1 && t === 1
        ? `With a threshold of 1, any single share ${auto && !status?.shares_unseal ? 'can authorize operations such as creating a root token' : 'unseals the server'}. Use a threshold of at least 2, or create only one share.`
        : undefined

  const submit = async (e: FormEvent) => {
    e.preventDefault()
    if (wrong || wrongT) return
    setBusy(true)
    setProblem(undefined)
    const pgpKeys = pgpBody(pgp, n, keys)
    onFounding(true)
    try {
      const body = {
        ...(auto ? { recovery_shares: n, recovery_threshold: t, recovery_pgp_keys: pgpKeys } : { secret_shares: n, secret_threshold: t, pgp_keys: pgpKeys }),
        root_token_pgp_key: (pgp && rootKey.trim()) || undefined,
      }
      const made = await request<SysFounded>('POST', 'sys/init', { token: '', body })
      setFounded({
        shares: made.recovery_keys_base64 ?? made.keys_base64,
        rootToken: made.root_token,
        recovery: auto,
        sharesUnseal: !!status?.shares_unseal,
        threshold: t,
        encrypted: pgp,
        rootEncrypted: pgp && !!rootKey.trim(),
      })
    } catch (e) {
      onFounding(false)
      setProblem(e)
      setBusy(false)
      void client.invalidateQueries(sealStatus)
    }
  }
  if (joining) return <Join onBack={() => setJoining(false)} />
  if (founded)
    return (
      <Keep
        founded={founded}
        onKept={() => {
          void client.invalidateQueries(sealStatus)
          onFounding(false)
        }}
      />
    )
  return (
    <form className="front-card stack" onSubmit={submit} aria-labelledby="init" noValidate>
      <div className="stack-s">
        <h1 id="init">Set up Strongroom</h1>
        <p className="muted">
          {status?.recovery_seal ? (
            <>
              All data is encrypted. This server unseals automatically with its <b>{autoSeals(status)}</b> seal. The recovery key shares authorize operations
              such as creating a root token or changing the seal.{' '}
              {status.shares_unseal
                ? 'The shares can also decrypt every snapshot, and can unseal a server if its seals fail. Anyone with enough shares can therefore decrypt a stolen disk.'
                : status.type === 'multiseal'
                  ? 'The shares cannot replace the seals: if the keys of all seals are lost, the data is lost.'
                  : 'The shares cannot replace the seal: if the seal’s key is lost, the data is lost.'}
            </>
          ) : (
            <>
              All data is encrypted with a key that is split into shares. The threshold is the number of shares needed to unseal a server after each restart.
              Give each share to a different person.
            </>
          )}
        </p>
        {status && <SealWarnings status={status} />}
      </div>
      {status && <Restoring status={status} />}
      <div className="stack">
        <TextField
          label={auto ? 'Recovery key shares' : 'Key shares'}
          type="number"
          min={1}
          max={255}
          value={shares}
          onChange={setShares}
          problem={wrong}
          autoFocus
        />
        <TextField label={auto ? 'Threshold' : 'Threshold'} type="number" min={1} max={255} value={threshold} onChange={setThreshold} problem={wrongT} />
      </div>
      <Check checked={pgp} onChange={setPgp}>
        Encrypt each share with its owner's PGP key
      </Check>
      {pgp && !wrong && (
        <>
          <PgpKeys count={n} value={keys} onChange={setKeys} />
          <TextArea
            label="Public key for the root token"
            hint={`Optional. If you leave this empty, the root token is shown unencrypted. ${pgpHint}`}
            code
            rows={2}
            value={rootKey}
            onChange={setRootKey}
          />
        </>
      )}
      {problem !== undefined && <Problem error={problem} />}
      <Button type="submit" look="primary" wide busy={busy}>
        Create keys
      </Button>
      <Button look="quiet" onPress={() => setJoining(true)}>
        Join an existing cluster
      </Button>
      {status?.restore?.state !== 'waiting' && <RestoreInstead />}
    </form>
  )
}
