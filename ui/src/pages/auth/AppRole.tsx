import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { readIn, writeIn } from '../../api/client'
import { useMay } from '../../api/queries'
import { Button, Confirm, CopyButton, Problem, Table } from '../../kit'
import { Card, Facts } from '../../kit/parts'
import { SecretDialog } from '../../kit/SecretDialog'
import { useAct } from '../../kit/useAct'
import { itemNames } from './methods'

/** What a program needs to log in by an AppRole: the role's ID, and a secret ID that is shown once. */
export function AppRole({ at, role }: { at: string; role: string }) {
  const client = useQueryClient()
  const base = `auth/${at}/role/${role}`
  const mayRead = useMay(`${base}/role-id`, 'read')
  const mayMake = useMay(`${base}/secret-id`, 'update')
  const mayList = useMay(`${base}/secret-id`, 'list')
  const mayEnd = useMay(`${base}/secret-id-accessor/destroy`, 'update')
  const { data: id } = useQuery({
    queryKey: ['auth', base, 'role-id'],
    enabled: mayRead,
    queryFn: async () => (await readIn('auth/approle', `auth/${at}/`, `role/${role}/role-id`)).data.role_id,
  })
  const { data: accessors } = useQuery({ ...itemNames(`${base}/secret-id`), enabled: mayList })
  const [made, setMade] = useState<{ secret_id: string; wrapped: boolean }>()
  const [ending, end] = useState<string>()
  const act = useAct()
  const changed = () => client.invalidateQueries({ queryKey: ['auth', `${base}/secret-id`] })
  const make = (wrapSeconds?: number) =>
    act.run(async () => {
      const answer = await writeIn('auth/approle', `auth/${at}/`, `role/${role}/secret-id`, {}, { wrapSeconds })
      setMade({ secret_id: answer.wrap_info?.token ?? answer.data?.secret_id ?? '', wrapped: !!wrapSeconds })
      await changed()
    })
  return (
    <Card
      title="Credentials of this role"
      actions={
        mayMake && (
          <>
            <Button small busy={act.busy} onPress={() => void make()}>
              New secret ID
            </Button>
            <Button small busy={act.busy} onPress={() => void make(600)}>
              Wrapped for 10 minutes
            </Button>
          </>
        )
      }
    >
      <Facts
        of={[
          [
            'Role ID',
            id && (
              <span className="row">
                <code className="break">{id}</code>
                <CopyButton text={id} what="role ID" />
              </span>
            ),
          ],
        ]}
      />
      {act.problem !== undefined && <Problem error={act.problem} />}
      {accessors && accessors.length > 0 && (
        <Table
          label="Secret IDs"
          rows={accessors}
          id={(a) => a}
          columns={[
            { head: 'Accessor of a secret ID', cell: (a) => <code className="break">{a}</code> },
            {
              head: 'Actions',
              hideHead: true,
              right: true,
              cell: (a) => mayEnd && <Button small look="quiet" icon="trash" aria-label={`Delete the secret ID ${a}`} onPress={() => end(a)} />,
            },
          ]}
        />
      )}
      {made && (
        <SecretDialog
          title={made.wrapped ? 'A wrapped secret ID' : 'A new secret ID'}
          what={made.wrapped ? 'wrapping token' : 'secret ID'}
          secret={made.secret_id}
          onClose={() => setMade(undefined)}
        >
          {made.wrapped && <p className="muted">This token can be unwrapped once, within 10 minutes, to get the secret ID.</p>}
        </SecretDialog>
      )}
      {ending && (
        <Confirm
          title="Delete this secret ID?"
          action="Delete"
          onClose={() => end(undefined)}
          run={(confirmed) =>
            writeIn('auth/approle', `auth/${at}/`, `role/${role}/secret-id-accessor/destroy`, { secret_id_accessor: ending }, confirmed).then(changed)
          }
        >
          The secret ID can no longer be used to sign in.
        </Confirm>
      )}
    </Card>
  )
}
