import { useState } from 'react'
import { type Envelope, request } from '../../api/client'
import type { TransitResult } from '../../api/generated'
import type { May } from '../../api/useGrants'
import { Check, Select, TextArea, TextField } from '../../kit'
import { mayDiscard } from '../../kit/leaving'
import { ActForm, Snippet, Tabs } from '../../kit/parts'
import { useResult } from '../../kit/useResult'
import { useCommands } from '../engines/commands'
import { dataKeyPath, type Input, type Operation, requestBody } from './operations'
import { Results } from './Results'
import type { Key } from './transit'

interface Props {
  mount: string
  name: string
  /** Undefined if the token may not read the key. */
  info?: Key
  may: May
}

/** A form for each operation with a key. */
export function Use({ operations, ...props }: Props & { operations: Operation[] }) {
  return (
    <div className="card pad">
      <Tabs
        label="What to do"
        param="action"
        tabs={operations.map((o) => ({ id: o.id, label: o.label, show: () => <OperationForm {...props} operation={o} /> }))}
      />
    </div>
  )
}

const sizes = ['128', '256', '512'].map((bits) => ({ value: bits, label: `${bits} bits` }))

function OperationForm({ mount, name, info, may, operation }: Props & { operation: Operation }) {
  const { id, label, field } = operation
  const [input, setInput] = useState<Input>({ text: '', base64: false, context: '', proof: '', bits: '256' })
  const set = (changes: Partial<Input>) => setInput({ ...input, ...changes })
  const [mayWrap, mayReveal] = [false, true].map((plaintext) => may(dataKeyPath(name, plaintext), 'update'))
  const [reveal, setReveal] = useState(!mayWrap)
  const path = id === 'datakey' ? dataKeyPath(name, reveal) : `${id}/${name}`
  const body = requestBody(operation, input, info)
  // A data key is shown once, so editing the form must not clear it.
  const [result, setResult] = useResult<TransitResult>(id === 'datakey' ? null : [mount, path, body])
  const run = async () => {
    if (id === 'datakey' && !(await mayDiscard())) return
    setResult(undefined)
    setResult((await request<Envelope<TransitResult>>('POST', mount + path, { body })).data)
  }
  const incomplete = (!!field && !input.text) || (id === 'verify' && !input.proof.trim())
  return (
    <div className="stack">
      <ActForm action={id === 'datakey' ? 'Create data key' : label} label={label} disabled={incomplete} onSubmit={run}>
        <p className="muted">{operation.about}</p>
        <Inputs operation={operation} info={info} input={input} set={set} />
        {id === 'datakey' && mayWrap && mayReveal && (
          <Check checked={reveal} onChange={setReveal}>
            Also show the key in plain text
          </Check>
        )}
      </ActForm>
      {result && <Results result={result} isDataKey={id === 'datakey'} base64={input.base64} />}
      <Command mount={mount} path={path} operation={operation} info={info} />
    </div>
  )
}

function Inputs({ operation: { id, field }, info, input, set }: { operation: Operation; info?: Key; input: Input; set: (changes: Partial<Input>) => void }) {
  const isCiphertext = field === 'ciphertext'
  const proofLabel = info?.supports_signing === false ? 'HMAC' : 'Signature or HMAC'
  const context = (hint: string) =>
    id !== 'hmac' && (
      <TextField label="Context" field="context" hint={hint} value={input.context} onChange={(typed) => set({ context: typed })} code required={!!info} />
    )
  return (
    <>
      {field && (
        <TextArea
          label={isCiphertext ? 'Ciphertext' : 'Text'}
          field={field}
          placeholder={isCiphertext ? 'vault:v1:…' : undefined}
          value={input.text}
          onChange={(text) => set({ text })}
          rows={4}
          code
        />
      )}
      {id === 'verify' && <TextArea label={proofLabel} placeholder="vault:v1:…" value={input.proof} onChange={(proof) => set({ proof })} rows={2} code />}
      {id === 'datakey' && <Select label="Size" field="bits" value={input.bits} onChange={(bits) => set({ bits })} options={sizes} />}
      {info?.derived && context('The context selects the derived key. Decrypting or verifying requires the context that was used to encrypt or sign.')}
      {field && id !== 'rewrap' && (
        <Check checked={input.base64} onChange={(base64) => set({ base64 })}>
          {isCiphertext ? 'Show the result in base64' : 'Input is already base64'}
        </Check>
      )}
      {!info && id !== 'hmac' && (
        <details className="fold">
          <summary>For a derived key</summary>
          <div className="stack">{context('Only a derived key needs a context.')}</div>
        </details>
      )}
    </>
  )
}

/** The same operation with the CLI. It contains no input of the form, which may be secret. */
function Command({ mount, path, operation: { id, field }, info }: { mount: string; path: string; operation: Operation; info?: Key }) {
  const { write } = useCommands(mount)
  const encoded = (variable: string) => `"$(printf %s "$${variable}" | base64)"`
  const args = [
    field && `${field}=${field === 'ciphertext' ? '"$CIPHERTEXT"' : encoded('TEXT')}`,
    id === 'verify' && (info?.supports_signing === false ? 'hmac="$HMAC"' : 'signature="$SIGNATURE"'),
    id === 'datakey' && 'bits=256',
    info?.derived && id !== 'hmac' && `context=${encoded('CONTEXT')}`,
  ]
  return (
    <details className="fold">
      <summary>From a terminal</summary>
      <div className="stack">
        <Snippet plain title="Command" text={write(path, args.filter(Boolean).join(' '))} />
      </div>
    </details>
  )
}
