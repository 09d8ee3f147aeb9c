import { useQuery, useQueryClient } from '@tanstack/react-query'
import { Link, useNavigate, useParams } from '@tanstack/react-router'
import { lazy, Suspense, useMemo, useState } from 'react'
import { list, read, remove, write } from '../../api/client'
import { isMissing } from '../../api/errors'
import type { Checked } from '../../api/permits'
import { useMay } from '../../api/queries'
import { Button, Confirm, CopyButton, Empty, Icon, Loading, Name, Note, PageHead, Problem, Table, TextField, toast } from '../../kit'
import { useFresh } from '../../kit/Fresh'
import type { Guard } from '../../kit/guard'
import { ActForm, Card, Loaded, Trail } from '../../kit/parts'
import { useAct } from '../../kit/useAct'
import { useEditor } from '../../kit/useEdits'
import { policyText, textToWrite } from './policyText'

const Editor = lazy(() => import('../../kit/Editor'))
const path = 'sys/policies/password'
const sample =
  'length = 20\n\nrule "charset" {\n  charset   = "abcdefghijklmnopqrstuvwxyz"\n  min-chars = 1\n}\n\nrule "charset" {\n  charset   = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"\n  min-chars = 1\n}\n\nrule "charset" {\n  charset   = "0123456789"\n  min-chars = 1\n}\n'

/** What generated passwords are made of, by name. */
export function PasswordList() {
  const found = useQuery({ queryKey: ['password-policies'], queryFn: ({ signal }) => list(path, { signal }) })
  const may = useMay(`${path}/new`, 'update')
  return (
    <Loaded of={found}>
      {(names) => (
        <div className="card">
          <div className="card-head">
            <h2>Password policies</h2>
            {may && (
              <Link className="button small" to="/policies/passwords/create">
                <Icon name="plus" />
                Create password policy
              </Link>
            )}
          </div>
          <Table
            label="Password policies"
            rows={names}
            id={(n) => n}
            empty={
              <Empty icon="key" title="No password policies yet">
                <p>Password policies define the length and the characters of generated passwords.</p>
              </Empty>
            }
            columns={[
              {
                head: 'Name',
                cell: (n) => (
                  <Link className="break" to="/policies/passwords/edit/$name" params={{ name: n }}>
                    <Name>{n}</Name>
                  </Link>
                ),
              },
            ]}
          />
        </div>
      )}
    </Loaded>
  )
}

export function CreatePassword() {
  return <Form text={sample} />
}

export function EditPassword() {
  const { name = '' } = useParams({ strict: false })
  const found = useFresh({
    queryKey: ['password-policies', name],
    queryFn: async ({ signal }) => (await read(`${path}/${name}`, { signal })).data.policy,
  })
  if (isMissing(found.error))
    return (
      <Empty icon="key" title="There is no such password policy">
        <p>It may have been deleted.</p>
      </Empty>
    )
  return <Loaded of={found}>{(text) => <Form key={name} name={name} text={text} />}</Loaded>
}

function Form({ name: old, text: stored }: { name?: string; text: string }) {
  const client = useQueryClient()
  const navigate = useNavigate()
  const { data: hcl } = useQuery({ queryKey: ['hcl'], queryFn: () => import('../../kit/hcl'), staleTime: Infinity })
  const [typed, setTyped] = useState('')
  const name = old ?? typed.trim()
  const { values, dirty, set, save } = useEditor(policyText, { policy: stored })
  const [deleting, setDeleting] = useState(false)
  const extensions = useMemo(() => hcl && [hcl.hcl], [hcl])
  const may = useMay(`${path}/${name || 'new'}`, 'update')
  const mayDelete = useMay(old ? `${path}/${old}` : '', 'delete')
  const refresh = () => client.invalidateQueries({ queryKey: ['password-policies'] })
  const submit = async (guard: Guard) => {
    const send = (policy: string, checked: Checked) => write(`${path}/${name}`, { policy }, checked)
    if (old)
      return save(guard, {
        path: `${path}/${name}`,
        send: (changes, checked, current) => send(textToWrite(changes, current), checked),
        refresh,
        saved: `${name} saved.`,
      })

    await guard.create({ kind: 'password policy', under: `${path}/`, name }, (checked) => send(values.policy, checked))
    await refresh()
    toast(`${name} saved.`)
    return navigate({ to: '/policies/passwords/edit/$name', params: { name }, ignoreBlocker: true })
  }
  return (
    <div>
      <PageHead above={<Trail steps={[{ label: 'Policies', link: { to: '/policies' } }]} />} title={old ?? 'Create a password policy'}>
        {mayDelete && (
          <Button icon="trash" onPress={() => setDeleting(true)}>
            Delete
          </Button>
        )}
      </PageHead>
      <div className="stack">
        <ActForm
          action={old ? 'Save' : 'Create'}
          label="Password policy"
          unsaved={dirty || (!old && !!name)}
          disabled={!may || !name || (!!old && !dirty)}
          onSubmit={submit}
        >
          {!old && <TextField label="Name" field="name" value={typed} onChange={setTyped} required code autoFocus />}
          {extensions ? (
            <Suspense fallback={<Loading what="Loading the editor" />}>
              <Editor
                label="Text of the password policy"
                value={values.policy}
                onChange={(policy) => set({ policy })}
                extensions={extensions}
                readOnly={!may}
              />
            </Suspense>
          ) : (
            <Loading what="Loading the editor" />
          )}
          {old && !may && <Note>Your token is allowed to read this password policy but not to change it.</Note>}
        </ActForm>
        {old && <Sample name={old} stale={dirty} />}
      </div>
      {deleting && (
        <Confirm
          title={`Delete the password policy ${old}?`}
          action="Delete"
          typed={old}
          onClose={() => setDeleting(false)}
          run={async (confirmed) => {
            await remove(`${path}/${old}`, confirmed)
            await client.invalidateQueries({ queryKey: ['password-policies'], refetchType: 'none' })
            void navigate({ to: '/policies', ignoreBlocker: true })
          }}
        >
          Engines that use this policy can no longer generate passwords.
        </Confirm>
      )}
    </div>
  )
}

/** A password as the saved policy makes them; it is kept nowhere. */
function Sample({ name, stale }: { name: string; stale: boolean }) {
  const [made, setMade] = useState<string>()
  const act = useAct()
  const may = useMay(`${path}/${name}/generate`, 'read')
  if (!may) return null
  return (
    <Card
      title="Sample"
      actions={
        <Button small icon="refresh" busy={act.busy} onPress={() => void act.run(async () => setMade((await read(`${path}/${name}/generate`)).data.password))}>
          Generate a sample
        </Button>
      }
    >
      {act.problem !== undefined && <Problem error={act.problem} />}
      {made === undefined ? (
        <p className="muted">Sample passwords are generated with the policy, and are not stored.</p>
      ) : (
        <div className="row" role="status">
          <code className="break">{made}</code>
          <CopyButton text={made} what="sample" secret />
        </div>
      )}
      {stale && <p className="small muted">Samples use the last saved version of the policy.</p>}
    </Card>
  )
}
