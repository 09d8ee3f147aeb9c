import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { list, read, remove, write } from '../../api/client'
import { useMay } from '../../api/queries'
import { Button, Confirm, Dialog, Empty, Note, Table, TextArea, TextField } from '../../kit'
import { ActForm, Card, Loaded } from '../../kit/parts'
import { Cors } from './Cors'

/** What web browsers are told: who may use the API from other pages, and headers of this UI. */
export function Browsers() {
  const mayCors = useMay('sys/config/cors', 'read', 'sudo')
  const mayHeaders = useMay('sys/config/ui/headers', 'list', 'sudo')
  return (
    <div className="stack">
      {mayCors && <Cors />}
      {mayHeaders && <Headers />}
    </div>
  )
}

function Headers() {
  const client = useQueryClient()
  const path = 'sys/config/ui/headers'
  const found = useQuery({
    queryKey: ['browsers', 'headers'],
    queryFn: async ({ signal }) =>
      await Promise.all(
        (await list(path, { signal })).map(async (name) => ({
          name,
          values: (await read(`${path}/${name}`, { signal, query: { multivalue: true } })).data.values ?? [],
        })),
      ),
  })
  const [adding, add] = useState(false)
  const [ending, end] = useState('')
  const [name, setName] = useState('')
  const [values, setValues] = useState('')
  const may = useMay(`${path}/new`, 'update', 'sudo')
  const changed = () => client.invalidateQueries({ queryKey: ['browsers', 'headers'] })
  return (
    <Loaded of={found}>
      {(data) => (
        <Card
          title="HTTP headers of this UI"
          flush
          actions={
            may && (
              <Button small icon="plus" onPress={() => add(true)}>
                Add a header
              </Button>
            )
          }
        >
          <Table
            label="Headers of the UI"
            rows={data}
            id={(h) => h.name}
            empty={
              <Empty icon="code" title="No custom headers">
                <p>If the whole domain uses TLS, consider adding Strict-Transport-Security.</p>
              </Empty>
            }
            columns={[
              { head: 'Header', cell: (h) => <code>{h.name}</code> },
              { head: 'Values', cell: (h) => <span className="break mono">{h.values.join(', ')}</span> },
              {
                head: 'Actions',
                hideHead: true,
                right: true,
                cell: (h) => may && <Button small look="quiet" icon="trash" aria-label={`Remove ${h.name}`} onPress={() => end(h.name)} />,
              },
            ]}
          />
          {adding && (
            <Dialog title="Add a header" onClose={() => add(false)}>
              <ActForm
                action="Add"
                cancel={() => add(false)}
                disabled={!name.trim() || !values.trim()}
                onSubmit={async (guard) => {
                  const body = {
                    values: values
                      .split('\n')
                      .map((v) => v.trim())
                      .filter(Boolean),
                  }
                  await guard.create({ kind: 'header', under: `${path}/`, name: name.trim() }, (checked) => write(`${path}/${name.trim()}`, body, checked))
                  await changed()
                  setName('')
                  setValues('')
                  add(false)
                }}
              >
                <Note kind="warn">
                  A Content-Security-Policy header keeps the built-in directives that it does not name. Your policy also applies as written, so its default-src
                  can block more. An incorrect value can prevent the UI from loading.
                </Note>
                <TextField label="Header" field="name" value={name} onChange={setName} code autoFocus />
                <TextArea label="Values" field="values" hint="One per line." value={values} onChange={setValues} rows={2} code />
              </ActForm>
            </Dialog>
          )}
          {ending && (
            <Confirm
              title={`Remove ${ending}?`}
              action="Remove"
              onClose={() => end('')}
              run={(confirmed) => remove(`${path}/${ending}`, confirmed).then(changed)}
            >
              The UI will no longer send this header.
            </Confirm>
          )}
        </Card>
      )}
    </Loaded>
  )
}
