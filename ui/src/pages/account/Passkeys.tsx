import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { read, remove, write } from '../../api/client'
import { isMissing } from '../../api/errors'
import type { MfaapiOwnKey } from '../../api/generated'
import { ask, type Question } from '../../api/passkey'
import { Button, Confirm, Dialog, Empty, PageHead, Select, Table, TextField, toast } from '../../kit'
import { ActForm, Loaded } from '../../kit/parts'
import { When } from '../../kit/When'

type Key = MfaapiOwnKey & { id: string }
const called = (k: Key) => k.name || 'Passkey'

/** The passkeys of who reads. */
export default function Mine() {
  const client = useQueryClient()
  const found = useQuery({
    queryKey: ['passkeys'],
    queryFn: async ({ signal }): Promise<Key[]> => {
      try {
        const { data } = await read('identity/mfa/passkeys', { query: { list: true }, signal })
        return data.keys.map((id) => ({ id, ...(data.key_info[id] as MfaapiOwnKey) }))
      } catch (e) {
        if (isMissing(e)) return []
        throw e
      }
    },
  })
  const [adding, add] = useState(false)
  const [ending, end] = useState<Key>()
  const changed = () => client.invalidateQueries({ queryKey: ['passkeys'] })
  return (
    <div>
      <PageHead title="Your passkeys" about="You sign in with any of them. Keep two, so that you can sign in when a device is lost." />
      <Loaded of={found}>
        {(keys) => (
          <div className="card">
            <div className="card-head">
              <h2>Passkeys</h2>
              {keys.length > 0 && (
                <Button small icon="plus" onPress={() => add(true)} data-create>
                  Add a passkey
                </Button>
              )}
            </div>
            <Table
              label="Passkeys"
              rows={keys}
              id={(k) => k.id}
              empty={
                <Empty icon="key" title="No passkeys yet">
                  <p>You create the first one when you sign in, if an administrator requires passkeys.</p>
                </Empty>
              }
              columns={[
                { head: 'Name', cell: (k) => <span className="break">{called(k)}</span> },
                { head: 'For', cell: (k) => k.relying_party_name },
                { head: 'Created', cell: (k) => <When at={k.created * 1000} /> },
                {
                  head: 'Actions',
                  hideHead: true,
                  right: true,
                  cell: (k) =>
                    keys.some((other) => other !== k && other.method_id === k.method_id) && (
                      <Button small look="quiet" icon="trash" aria-label={`Delete ${called(k)}`} onPress={() => end(k)} />
                    ),
                },
              ]}
            />
            {adding && <Add keys={keys} onClose={() => add(false)} onDone={changed} />}
            {ending && (
              <Confirm
                title={`Delete ${called(ending)}?`}
                action="Delete"
                onClose={() => end(undefined)}
                run={(confirmed) => remove(`identity/mfa/passkeys/${ending.id}`, confirmed).then(changed)}
              >
                You can no longer sign in with it. Delete it on your device too.
              </Confirm>
            )}
          </div>
        )}
      </Loaded>
    </div>
  )
}

/** Browsers want a click for each thing that they are asked: to use a passkey, and then to make one. */
function Add({ keys, onClose, onDone }: { keys: Key[]; onClose: () => void; onDone: () => Promise<void> }) {
  const methods = [...new Map(keys.map((k) => [k.method_id, k.relying_party_name]))]
  const [method_id, choose] = useState(methods[0]?.[0] ?? '')
  const [name, setName] = useState('')
  const [next, setNext] = useState<Question>()
  const prove = async () => {
    const first = await write('identity/mfa/passkeys', { method_id })
    const answer = await ask(first?.data.publicKey as unknown as Question, false)
    setNext((await write('identity/mfa/passkeys', { method_id, answer }))?.data.publicKey as unknown as Question)
  }
  const create = async (question: Question) => {
    await write('identity/mfa/passkeys', { method_id, name, answer: await ask(question, true) })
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
            <p>Now create the new one, on this device, another device or a security key.</p>
            <TextField label="Name" hint="Such as the device that keeps it." value={name} onChange={setName} autoFocus />
          </>
        ) : (
          <>
            <p>First use a passkey that you have.</p>
            {methods.length > 1 && <Select label="For" value={method_id} onChange={choose} options={methods.map(([value, label]) => ({ value, label }))} />}
          </>
        )}
      </ActForm>
    </Dialog>
  )
}
