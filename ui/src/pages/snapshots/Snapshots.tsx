import './snapshots.css'
import { useQueryClient } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { useRef, useState } from 'react'
import { raw, writeFile } from '../../api/client'
import type { SysRestored } from '../../api/generated'
import { useMay } from '../../api/queries'
import { Button, Check, Confirm, Problem, toast } from '../../kit'
import { bytes, Card } from '../../kit/parts'
import { Warnings } from '../../kit/report'
import { useAct } from '../../kit/useAct'
import { Schedules } from './Schedules'

const path = 'sys/storage/raft/snapshot'

/** Copies of everything: encrypted as it is stored, so that only the unseal keys open one. */
export function Snapshots({ mayTake, mayPlan }: { mayTake: boolean; mayPlan: boolean }) {
  const mayRestore = useMay(path, 'update')
  return (
    <div className="stack">
      {mayPlan && <Schedules />}
      {mayTake && <Take />}
      {mayRestore && <Restore />}
    </div>
  )
}

function Take() {
  const act = useAct()
  const take = () =>
    act.run(async () => {
      const blob = await (await raw('GET', path)).blob()
      const url = URL.createObjectURL(blob)
      const a = document.createElement('a')
      a.href = url
      a.download = `strongroom-${new Date().toISOString().slice(0, 19).replaceAll(':', '')}.snap`
      a.click()
      URL.revokeObjectURL(url)
      toast(`Snapshot taken: ${bytes(blob.size)}.`)
    })
  return (
    <Card
      title="Take a snapshot now"
      actions={
        <Button look="primary" icon="download" busy={act.busy} onPress={() => void take()}>
          Take a snapshot
        </Button>
      }
    >
      <p className="muted">
        A snapshot contains all of the cluster’s data in encrypted form. Restoring a snapshot requires the unseal keys: store the keys separately from the
        snapshot.
      </p>
      {act.problem !== undefined && <Problem error={act.problem} />}
    </Card>
  )
}

function Restore() {
  const client = useQueryClient()
  const [file, setFile] = useState<File>()
  const [force, setForce] = useState(false)
  const [sure, setSure] = useState(false)
  const [warnings, setWarnings] = useState<string[] | null>(null)
  const input = useRef<HTMLInputElement>(null)
  const mayForce = useMay(`${path}-force`, 'update')

  function choose(chosen?: File) {
    setFile(chosen)
    setWarnings(null)
  }

  function clear() {
    if (input.current) input.current.value = '' // or choosing the same file again would not be a change
    setFile(undefined)
    setForce(false)
  }

  return (
    <Card title="Restore a snapshot">
      <p className="muted">
        A restore discards all changes made after the snapshot was taken, including new tokens and leases. The nodes may seal, and you may have to sign in
        again. To restore a single secret, <Link to="/recover">recover it</Link> instead.
      </p>
      <div className="field">
        <label className="label" htmlFor="snapshot-file">
          Snapshot file
        </label>
        <input ref={input} id="snapshot-file" type="file" className="input" onChange={(e) => choose(e.target.files?.[0])} />
      </div>
      {mayForce && (
        <Check checked={force} onChange={setForce}>
          It is from another cluster
          <span className="muted small">
            <br /> After the restore, this cluster needs the other cluster’s unseal keys.
          </span>
        </Check>
      )}
      <div>
        <Button look="danger" isDisabled={!file} onPress={() => setSure(true)}>
          Restore…
        </Button>
      </div>
      <Warnings of={warnings} />
      {sure && file && (
        <Confirm
          title={`Restore ${file.name}?`}
          action="Restore"
          typed="restore"
          onClose={() => setSure(false)}
          run={async (confirmed) => {
            const response = await writeFile(force ? `${path}-force` : path, file, confirmed)
            if (response.status !== 204) setWarnings(((await response.json()) as SysRestored).warnings)
            toast('Restored.')
            clear()
            void client.invalidateQueries()
          }}
        >
          All data in this cluster is replaced with the contents of this file ({bytes(file.size)}). Take a snapshot of the current data first.
        </Confirm>
      )}
    </Card>
  )
}
