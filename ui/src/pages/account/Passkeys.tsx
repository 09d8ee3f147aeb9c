import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { read, remove, write } from '../../api/client'
import type { MfaapiOwnKey } from '../../api/generated'
import { ask, type Question } from '../../api/passkey'
import { Button, Confirm, Dialog, Select, Table, TextField, toast } from '../../kit'
import { ActForm, Card, Loaded } from '../../kit/parts'
import { When } from '../../kit/When'
import { rowsOf } from './own'

type Key = MfaapiOwnKey & { id: string }
const called = (k: Key) => k.name || 'Passkey'
const queryKey = ['account', 'passkeys']

/** The user's passkeys. The last one of a method cannot be deleted. */
export function Passkeys({ namespace }: { namespace: string }) {
  const client = useQueryClient()
  const found = useQuery({ queryKey, queryFn: ({ signal }) => rowsOf(read('identity/mfa/passkeys', { query: { list: true }, namespace, signal })) })
  const keys = found.data ?? []
  const [adding, add] = useState(false)
  const [deleting, setDeleting] = useState<Key>()
  const changed = () => client.invalidateQueries({ queryKey })
  const deleteButton = (k: Key) =>
    keys.some((other) => other !== k && other.method_id === k.method_id) && (
      <Button small look="quiet" icon="trash" aria-label={`Delete ${called(k)}`} onPress={() => setDeleting(k)} />
    )
  const addButton = (
    <Button small icon="plus" onPress={() => add(true)} data-create>
      Add a passkey
    </Button>
  )
  return (
    <Card title="Passkeys" flush={keys.length > 0} actions={keys.length > 0 && addButton}>
      <Loaded of={found}>
        {() => (
          <Table
            label="Passkeys"
            rows={keys}
            id={(k) => k.id}
            empty={
              <p className="muted">You have no passkeys. If an administrator requires passkeys, you are asked to create your first passkey when you sign in.</p>
            }
            columns={[
              { head: 'Name', cell: (k) => <span className="break">{called(k)}</span> },
              { head: 'For', cell: (k) => k.relying_party_name },
              { head: 'Created', cell: (k) => <When at={k.created * 1000} /> },
              { head: 'Actions', hideHead: true, right: true, cell: deleteButton },
            ]}
          />
        )}
      </Loaded>
      {keys.length === 1 && <p className="card-body muted">Add a second passkey, so that you can still sign in if you lose a device.</p>}
      {adding && <Add keys={keys} namespace={namespace} onClose={() => add(false)} onDone={changed} />}
      {deleting && (
        <Confirm
          title={`Delete ${called(deleting)}?`}
          action="Delete"
          onClose={() => setDeleting(undefined)}
          run={(confirmed) => remove(`identity/mfa/passkeys/${deleting.id}`, confirmed, { namespace }).then(changed)}
        >
          You will no longer be able to sign in with this passkey. Delete it on your device too.
        </Confirm>
      )}
    </Card>
  )
}

/** Browsers need one click to use a passkey, and another to create one. */
function Add({ keys, namespace, onClose, onDone }: { keys: Key[]; namespace: string; onClose: () => void; onDone: () => Promise<void> }) {
  const methods = [...new Map(keys.map((k) => [k.method_id, k.relying_party_name]))]
  const [method_id, choose] = useState(methods[0]?.[0] ?? '')
  const [name, setName] = useState('')
  const [next, setNext] = useState<Question>()
  const prove = async () => {
    const first = await write('identity/mfa/passkeys', { method_id }, { namespace })
    const answer = await ask(first?.data.publicKey as unknown as Question, false)
    setNext((await write('identity/mfa/passkeys', { method_id, answer }, { namespace }))?.data.publicKey as unknown as Question)
  }
  const create = async (question: Question) => {
    await write('identity/mfa/passkeys', { method_id, name, answer: await ask(question, true) }, { namespace })
    await onDone()
    toast('Passkey added.')
    onClose()
  }
  return (
    <Dialog title="Add a passkey" onClose={onClose}>
      <ActForm
        key={next ? 'create' : 'prove'}
        action={next ? 'Create the new passkey' : 'Use my passkey'}
        cancel={onClose}
        onSubmit={() => (next ? create(next) : prove())}
      >
        {next ? (
          <>
            <p>Now create the new passkey on this device, another device or a security key.</p>
            <TextField
              label="Name"
              field="name"
              hint="For example, the name of the device that stores the passkey."
              value={name}
              onChange={setName}
              autoFocus
            />
          </>
        ) : (
          <>
            <p>First, confirm your identity with an existing passkey.</p>
            {methods.length > 1 && <Select label="For" value={method_id} onChange={choose} options={methods.map(([value, label]) => ({ value, label }))} />}
          </>
        )}
      </ActForm>
    </Dialog>
  )
}
