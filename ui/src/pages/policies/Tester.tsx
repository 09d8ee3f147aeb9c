import { useState } from 'react'
import { write } from '../../api/client'
import { type Capability, useMay } from '../../api/queries'
import { Badge, Name, SecretField, Select, Table, TextArea, TextField } from '../../kit'
import { ActForm } from '../../kit/parts'
import { useResult } from '../../kit/useResult'

type Whose = 'self' | 'accessor' | 'token'
const at = { self: 'sys/capabilities-self', accessor: 'sys/capabilities-accessor', token: 'sys/capabilities' } as const
const meaning: Record<string, string> = { root: 'Full access: this is a root token.', deny: 'No access.' }

/** What a token may do at paths, as the server decides it. */
export function Tester({ accessor: given }: { accessor?: string }) {
  const [whose, setWhose] = useState<Whose>(given ? 'accessor' : 'self')
  const [accessor, setAccessor] = useState(given ?? '')
  const [token, setToken] = useState('')
  const [text, setText] = useState('')
  const [answer, setAnswer] = useResult<[string, Capability[]][]>([whose, accessor, token, text])
  const mayAccessor = useMay(at.accessor, 'update')
  const mayToken = useMay(at.token, 'update')
  const paths = text
    .split('\n')
    .map((p) => p.trimStart().replace(/^\/?(v1\/)?/, ''))
    .filter(Boolean)
  const ask = async () => {
    setAnswer(undefined)
    const who = whose === 'token' ? { token: token.trim() } : whose === 'accessor' ? { accessor: accessor.trim() } : {}
    const { data } = await write(at[whose], { paths, ...who })
    setAnswer(paths.map((p) => [p, (data as Record<string, Capability[]>)[p] ?? ['deny']]))
  }
  const options: { value: Whose; label: string; may: boolean }[] = [
    { value: 'self', label: 'My token', may: true },
    { value: 'accessor', label: 'Accessor', may: mayAccessor },
    { value: 'token', label: 'Another token', may: mayToken },
  ]
  return (
    <div className="card pad stack">
      <p className="muted">Check what a token is allowed to do. The check includes the policies that the token gets from its entity and groups.</p>
      <ActForm action="Test" onSubmit={ask} disabled={paths.length === 0 || (whose === 'accessor' && !accessor) || (whose === 'token' && !token)}>
        <Select label="Token" value={whose} onChange={(w) => setWhose(w as Whose)} options={options.filter((o) => o.may || o.value === whose)} />
        {whose === 'accessor' && <TextField label="Accessor" field="accessor" value={accessor} onChange={setAccessor} code />}
        {whose === 'token' && <SecretField label="The token" field="token" value={token} onChange={setToken} />}
        <TextArea label="Paths" field="paths" hint="One per line, such as secret/data/my-app/db." value={text} onChange={setText} rows={3} code data-search />
      </ActForm>
      {answer && (
        <Table
          label="Permissions of the token"
          rows={answer}
          id={([p]) => p}
          columns={[
            {
              head: 'Path',
              cell: ([p]) => (
                <code className="break">
                  <Name>{p}</Name>
                </code>
              ),
            },
            {
              head: 'Capabilities',
              cell: ([, c]) => (
                <span className="row" role="status">
                  {c.map((one) => (
                    <Badge key={one} kind={one === 'deny' ? 'bad' : one === 'sudo' || one === 'root' ? 'warn' : 'good'}>
                      {one}
                    </Badge>
                  ))}
                  {meaning[c[0] ?? ''] && <span className="muted small">{meaning[c[0] ?? '']}</span>}
                </span>
              ),
            },
          ]}
        />
      )}
    </div>
  )
}
