import { useQueryClient } from '@tanstack/react-query'
import { type FormEvent, useState } from 'react'
import { write } from '../../api/client'
import { sealStatus } from '../../api/queries'
import { Button, Check, Problem, TextArea, TextField } from '../../kit'

/** Has this node ask a cluster to let it in. It is a member once it was unsealed with the cluster's keys. */
export default function Join({ onBack }: { onBack: () => void }) {
  const client = useQueryClient()
  const [address, setAddress] = useState('')
  const [authority, setAuthority] = useState('')
  const [silent, setSilent] = useState(false)
  const [busy, setBusy] = useState(false)
  const [problem, setProblem] = useState<unknown>()
  const submit = async (e: FormEvent) => {
    e.preventDefault()
    setBusy(true)
    setProblem(undefined)
    try {
      await write(
        'sys/storage/raft/join',
        { leader_api_addr: address.trim().replace(/\/+$/, ''), leader_ca_cert: authority.trim() || undefined, non_voter: silent },
        { token: '' },
      )
      await client.invalidateQueries(sealStatus)
    } catch (e) {
      setProblem(e)
    }
    setBusy(false)
  }
  return (
    <form className="front-card stack" onSubmit={submit} aria-labelledby="join">
      <div className="stack-s">
        <h1 id="join">Join a cluster</h1>
        <p className="muted">Enter the address of any unsealed node. Then unseal this node with the cluster’s key shares.</p>
      </div>
      <TextField
        label="Node address"
        hint="For example https://vault-0.example.com:8200. This node must be able to reach that address."
        value={address}
        onChange={setAddress}
        code
        required
        autoFocus
      />
      <details>
        <summary className="small muted">More options</summary>
        <div className="stack more">
          <TextArea
            label="CA certificate"
            hint="In PEM format. Required if this node does not trust the TLS certificate of the node that you entered above."
            code
            rows={3}
            value={authority}
            onChange={setAuthority}
          />
          <Check checked={silent} onChange={setSilent}>
            Non-voter: serves reads but does not add fault tolerance
          </Check>
        </div>
      </details>
      {problem !== undefined && <Problem error={problem} />}
      <Button type="submit" look="primary" wide busy={busy}>
        Join
      </Button>
      <Button look="quiet" onPress={onBack}>
        Set up a new cluster instead
      </Button>
    </form>
  )
}
