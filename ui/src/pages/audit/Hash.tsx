import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { write } from '../../api/client'
import { useMay } from '../../api/queries'
import { Button, CopyButton, Note, SecretField, Select, TextField } from '../../kit'
import { ActForm } from '../../kit/parts'
import { useResult } from '../../kit/useResult'
import { devices } from './audit'

/** What the log holds in the place of a value that the reader knows. */
export function Hash({ onFind }: { onFind?: (hash: string) => void }) {
  const { data } = useQuery(devices)
  const [device, setDevice] = useState('')
  const [input, setInput] = useState('')
  const at = (device || data?.[0]?.path || '').replace(/\/+$/, '')
  const may = useMay(at ? `sys/audit-hash/${at}` : '', 'update')
  const [hash, setHash] = useResult<string>([at, input])
  return (
    <div className="card pad stack">
      <p className="muted">The log contains a keyed hash of each secret, token and accessor. Enter the plaintext value to find the requests that used it.</p>
      {data?.length === 0 && <Note kind="warn">No audit device is enabled, so there is nothing to search.</Note>}
      <ActForm action="Compute the hash" disabled={!at || !input} onSubmit={async () => setHash((await write(`sys/audit-hash/${at}`, { input })).data.hash)}>
        {data ? (
          <Select label="Device" value={device || data[0]?.path} onChange={setDevice} options={data.map((d) => ({ value: d.path, label: d.path }))} />
        ) : (
          <TextField label="Device" hint="The path at which the audit device is enabled." value={device} onChange={setDevice} code />
        )}
        <SecretField
          label="Value"
          field="input"
          value={input}
          onChange={setInput}
          hint="A secret value, a token or an accessor. The server does not store what you enter."
        />
        {at && !may && <Note>Your token is not allowed to compute hashes for {at}.</Note>}
      </ActForm>
      {hash && (
        <div className="stack-s" role="status">
          <div className="row">
            <code className="break">{hash}</code>
            <CopyButton text={hash} what="hash" />
          </div>
          {onFind && (
            <div>
              <Button small icon="search" onPress={() => onFind(hash)}>
                Search the log for it
              </Button>
            </div>
          )}
        </div>
      )}
    </div>
  )
}
