import { useQueryClient } from '@tanstack/react-query'
import { useSearch } from '@tanstack/react-router'
import { useState } from 'react'
import type { AccessQuery } from '../../api/access'
import { type Operation, operations } from '../../api/operations'
import { useMay } from '../../api/queries'
import { Check, Select, TextField } from '../../kit'
import { Explanation } from '../../kit/Explanation'
import { ActForm, Card } from '../../kit/parts'
import { useResult } from '../../kit/useResult'
import { WhoHasAccess } from './WhoHasAccess'

type Target = 'everyone' | 'self' | 'role' | 'accessor'
interface Input {
  path: string
  capability?: Operation
  exact: boolean
  target?: Target
  name: string
}

function useTargets() {
  const mayList = useMay('sys/access/who', 'read', 'sudo')
  const mayExplain = useMay('sys/access/explain', 'update', 'sudo')
  const all: { value: Target; label: string; allowed: boolean }[] = [
    { value: 'everyone', label: 'Everyone', allowed: mayList },
    { value: 'self', label: 'My token', allowed: true },
    { value: 'role', label: 'A person or role', allowed: mayExplain },
    { value: 'accessor', label: 'Another token', allowed: mayExplain },
  ]
  return all.filter((target) => target.allowed)
}

/** The check that a link asks for, such as one from a denied audit record. */
function useLinkedInput(): Input {
  const { path = '', capability, for: target, name = '' } = useSearch({ strict: false })
  return {
    path,
    capability: operations.find((operation) => operation === capability),
    exact: path !== '',
    target: target === 'role' || target === 'accessor' ? target : undefined,
    name,
  }
}

/** Checks any path: who has access, or why one token or role is allowed or denied. */
export function CheckAccess() {
  const client = useQueryClient()
  const targets = useTargets()
  const linked = useLinkedInput()
  const [input, setInput] = useState(linked)
  const [isChecked, setChecked] = useResult(input, linked.path !== '' && linked.name !== '')
  const edit = (change: Partial<Input>) => setInput({ ...input, ...change })
  const target = input.target ?? targets[0]?.value ?? 'self'
  const needsName = target === 'role' || target === 'accessor'
  const submit = async () => (isChecked ? client.invalidateQueries({ queryKey: ['access'] }) : setChecked(true))
  return (
    <div className="stack">
      <div className="card pad">
        <ActForm action="Check" onSubmit={submit} disabled={!input.path.trim() || (needsName && !input.name.trim())}>
          <TextField
            label="Path"
            field="path"
            hint="A secret, such as secret/my-app/db, or an API path."
            value={input.path}
            onChange={(path) => edit({ path })}
            code
            data-search
          />
          <Select
            label="Capability"
            value={input.capability ?? (input.path.endsWith('/') ? 'list' : 'read')}
            options={operations.map((value) => ({ value, label: value }))}
            onChange={(value) => edit({ capability: value as Operation })}
          />
          <Select label="Check for" value={target} options={targets} onChange={(value) => edit({ target: value as Target, name: '' })} />
          {needsName && (
            <TextField
              label={target === 'role' ? 'Person or role' : 'Token accessor'}
              hint={target === 'role' && 'A username, a role’s name, or a path such as auth/kubernetes/role/app.'}
              value={input.name}
              onChange={(name) => edit({ name })}
              code
            />
          )}
          <Check checked={input.exact} onChange={(exact) => edit({ exact })}>
            Exact API path: do not add data/ or metadata/
          </Check>
        </ActForm>
      </div>
      {isChecked && target === 'role' && (
        <p className="muted">A user or role is checked as for a new login. A token does not gain the policies that its user or role got later.</p>
      )}
      {isChecked && <Result input={input} target={target} />}
    </div>
  )
}

function Result({ input, target }: { input: Input; target: Target }) {
  const query: AccessQuery = { path: input.path.replace(/^\/v1\//, ''), capability: input.capability, path_type: input.exact ? 'api' : undefined }
  if (target === 'everyone') return <WhoHasAccess actions={{ [query.capability ?? 'access']: query }} />
  const { name } = input
  return (
    <Card title="Explanation">
      <Explanation query={query} subject={{ self: undefined, role: { role: name }, accessor: { accessor: name.trim() } }[target]} />
    </Card>
  )
}
