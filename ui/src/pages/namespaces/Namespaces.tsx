import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { useState } from 'react'
import { read, remove, write } from '../../api/client'
import { isMissing } from '../../api/errors'
import { useMay, useNamespace } from '../../api/queries'
import { session } from '../../api/session'
import { Button, Confirm, Dialog, Empty, Loading, Name, PageHead, Problem, Table, TextArea, TextField, toast } from '../../kit'
import { ActForm } from '../../kit/parts'
import { Warnings } from '../../kit/report'
import { inOneLine, pairs } from '../identity/metadata'

/** The namespaces directly below the one that the reader is in. */
export default function Namespaces() {
  const client = useQueryClient()
  const here = useNamespace()
  const { data, error, refetch } = useQuery({
    queryKey: ['namespaces', 'below', here],
    queryFn: async ({ signal }) => {
      try {
        const answer = (await read('sys/namespaces', { query: { list: true }, signal })).data
        return Object.entries(answer.key_info).map(([name, about]) => ({ ...about, name: name.replace(/\/$/, '') }))
      } catch (e) {
        if (isMissing(e)) return []
        throw e
      }
    },
  })
  const [creating, create] = useState(false)
  const [ending, end] = useState('')
  const [name, setName] = useState('')
  const [metadata, setMetadata] = useState('')
  const [warnings, setWarnings] = useState<string[] | null>(null) // about leases that delay a deletion
  const mayCreate = useMay('sys/namespaces/new', 'create or update')
  const mayDelete = useMay('sys/namespaces/any', 'delete')
  const changed = () => client.invalidateQueries({ queryKey: ['namespaces'] })
  const navigate = useNavigate()
  const enter = (to: string) => void navigate({ to: '/namespaces', search: { namespace: to || undefined } })
  return (
    <div>
      <PageHead
        title="Namespaces"
        about={
          here ? (
            <>
              Below <strong>{here}</strong>. Each namespace has its own mounts, policies, identities and tokens.
            </>
          ) : (
            'Isolated areas with their own mounts, policies, identities and tokens.'
          )
        }
      >
        {here !== session.home() && (
          <Button icon="left" onPress={() => enter(here.split('/').slice(0, -1).join('/'))}>
            Up
          </Button>
        )}
        {mayCreate && (
          <Button look="primary" icon="plus" onPress={() => create(true)} data-create>
            Create namespace
          </Button>
        )}
      </PageHead>
      <Warnings of={warnings} />
      {error ? (
        <Problem error={error} retry={() => void refetch()} />
      ) : !data ? (
        <Loading />
      ) : (
        <div className="card">
          <Table
            label="Namespaces"
            rows={data}
            id={(n) => n.path}
            empty={
              <Empty icon="folder" title="No namespaces yet">
                <p>Most clusters do not need namespaces. You can use policies to separate teams instead.</p>
              </Empty>
            }
            columns={[
              {
                head: 'Name',
                cell: (n) => (
                  <button type="button" className="link" onClick={() => enter((here ? `${here}/` : '') + n.name)}>
                    <Name>{`${n.name}/`}</Name>
                  </button>
                ),
              },
              { head: 'Metadata', cell: (n) => <span className="muted break">{inOneLine(n.custom_metadata)}</span> },
              { head: 'ID', cell: (n) => <code>{n.id}</code> },
              {
                head: 'Actions',
                hideHead: true,
                right: true,
                cell: (n) => mayDelete && <Button small look="quiet" icon="trash" aria-label={`Delete ${n.name}`} onPress={() => end(n.name)} />,
              },
            ]}
          />
        </div>
      )}
      {creating && (
        <Dialog title="Create a namespace" onClose={() => create(false)}>
          <ActForm
            action="Create"
            cancel={() => create(false)}
            disabled={!name.trim()}
            onSubmit={async (guard) => {
              await guard.create({ kind: 'namespace', under: 'sys/namespaces/', name: name.trim() }, (checked) =>
                write(`sys/namespaces/${name.trim()}`, { custom_metadata: pairs(metadata) }, checked),
              )
              await changed()
              toast(`${name.trim()}/ created.`)
              setName('')
              create(false)
            }}
          >
            <TextField label="Name" field="name" hint="Without slashes." value={name} onChange={setName} code autoFocus required />
            <TextArea label="Metadata" field="custom_metadata" hint="key=value, one per line." value={metadata} onChange={setMetadata} rows={2} code />
          </ActForm>
        </Dialog>
      )}
      {ending && (
        <Confirm
          title={`Delete ${ending}/?`}
          action="Delete"
          typed={ending}
          onClose={() => end('')}
          run={(confirmed) =>
            remove(`sys/namespaces/${ending}`, confirmed)
              .then((response) => setWarnings(response?.warnings ?? null))
              .then(changed)
          }
        >
          Everything in the namespace is deleted: secrets, policies, tokens and leases. This cannot be undone.
        </Confirm>
      )}
    </div>
  )
}
