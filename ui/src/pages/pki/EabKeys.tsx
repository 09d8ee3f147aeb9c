import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { readIn, remove, writeIn } from '../../api/client'
import type { PkiBindingMade } from '../../api/generated'
import { useGrants } from '../../api/useGrants'
import { Button, Confirm, Problem, Table } from '../../kit'
import { Card, Facts, Loaded } from '../../kit/parts'
import { SecretDialog } from '../../kit/SecretDialog'
import { useAct } from '../../kit/useAct'
import { When } from '../../kit/When'
import { engineKey } from '../engines/records'
import { Copyable } from './parts'
import { unlessMissing, useRefresh } from './pki'

/** External account binding keys. `directory` is where a new one is valid: "acme" or "roles/NAME/acme". */
export function EabKeys({ mount, directory }: { mount: string; directory: string }) {
  const refresh = useRefresh(mount)
  const may = useGrants(mount, [`${directory}/new-eab`, 'eab/', 'eab/any'])
  const act = useAct()
  const [created, setCreated] = useState<PkiBindingMade>()
  const mayCreate = may?.(`${directory}/new-eab`, 'update')
  if (!may || (!mayCreate && !may('eab/', 'list'))) return null
  const create = async () => {
    setCreated((await writeIn('pki', mount + directory.replace(/acme$/, ''), 'acme/new-eab')).data)
    await refresh()
  }
  const button = mayCreate && (
    <Button small icon="plus" isDisabled={act.busy} onPress={() => void act.run(create)}>
      Create EAB key
    </Button>
  )
  return (
    <Card title="Unused EAB keys" actions={button} flush>
      <div className="card-body">
        <p className="muted">
          Each external account binding (EAB) key lets a client register one ACME account. A key that you create here is valid for the ACME directory shown
          above.
        </p>
        {act.problem !== undefined && <Problem error={act.problem} />}
      </div>
      {may('eab/', 'list') && <UnusedKeys mount={mount} mayDelete={may('eab/any', 'delete')} />}
      {created && <NewKey created={created} onClose={() => setCreated(undefined)} />}
    </Card>
  )
}

function NewKey({ created, onClose }: { created: PkiBindingMade; onClose: () => void }) {
  return (
    <SecretDialog title="New EAB key" what="HMAC key" secret={created.key} onClose={onClose}>
      <Facts
        of={[
          ['Key ID', <Copyable text={created.id} what="key ID" />],
          ['Directory', <code className="break">{created.acme_directory}</code>],
        ]}
      />
    </SecretDialog>
  )
}

function UnusedKeys({ mount, mayDelete }: { mount: string; mayDelete: boolean }) {
  const refresh = useRefresh(mount)
  const [deleting, setDeleting] = useState<string>()
  const found = useQuery({
    queryKey: [...engineKey(mount), 'eab'],
    queryFn: async ({ signal }) => {
      const response = await unlessMissing(readIn('pki', mount, 'eab', { signal, query: { list: true } }))
      return Object.entries(response?.data.key_info ?? {}).sort(([, a], [, b]) => b.created_on.localeCompare(a.created_on))
    },
  })
  const deleteButton = (id: string) => mayDelete && <Button look="quiet" small icon="trash" aria-label={`Delete ${id}`} onPress={() => setDeleting(id)} />
  return (
    <>
      <Loaded of={found}>
        {(rows) =>
          rows.length > 0 && (
            <Table
              label="Unused EAB keys"
              rows={rows}
              id={([id]) => id}
              columns={[
                { head: 'Key ID', cell: ([id]) => <code className="small break">{id}</code> },
                { head: 'Directory', cell: ([, key]) => <span className="break">{key.acme_directory}</span> },
                { head: 'Created', cell: ([, key]) => <When at={key.created_on} /> },
                { head: 'Actions', hideHead: true, right: true, cell: ([id]) => deleteButton(id) },
              ]}
            />
          )
        }
      </Loaded>
      {deleting && (
        <Confirm
          title="Delete this EAB key?"
          action="Delete"
          onClose={() => setDeleting(undefined)}
          run={(ok) => remove(`${mount}eab/${deleting}`, ok).then(refresh)}
        >
          No client can register with this key afterwards.
        </Confirm>
      )}
    </>
  )
}
