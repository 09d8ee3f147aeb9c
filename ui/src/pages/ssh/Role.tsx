import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { allows, capabilities } from '../../api/queries'
import { Loading, Select } from '../../kit'
import { RecordPage } from '../engines/RecordPage'
import { record } from '../engines/records'
import { IssueKey } from './IssueKey'
import { issuableKeys } from './keyLimits'
import { OneTimePassword } from './OneTimePassword'
import { type KeyType, roleForm, roles } from './roles'
import { SignKey } from './SignKey'

const keyTypes = [
  { value: 'ca', label: 'Certificates (ca)' },
  { value: 'otp', label: 'One-time passwords (otp)' },
]
const typeHints = { ca: 'Hosts only have to trust the CA. They need no additional software.', otp: 'Hosts check each password with vault-ssh-helper.' }

/** What a role is used for. `id` is the first segment of the route. */
const uses = [
  { id: 'sign', type: 'ca', label: 'Sign my key', Form: SignKey },
  { id: 'issue', type: 'ca', label: 'Issue a key', Form: IssueKey },
  { id: 'creds', type: 'otp', label: 'One-time password', Form: OneTimePassword },
]

/** A role with a tab for each use that the token may make of it, or without a name the form that creates one. */
export function Role({ mount, name }: { mount: string; name: string }) {
  const [chosen, choose] = useState<KeyType>('ca')
  const [typed, setTyped] = useState<Record<string, string>>({})
  const { data: stored, isFetched } = useQuery(record(mount, roles.id, name))
  const route = (use: { id: string }) => `${mount}${use.id}/${name}`
  const granted = useQuery({ ...capabilities(uses.map(route)), enabled: name !== '' })
  if (name && !(isFetched && granted.isFetched)) return <Loading />
  const type = (stored?.key_type as KeyType | undefined) ?? chosen
  const possible = uses.filter((use) => use.id !== 'issue' || issuableKeys(stored).length > 0)
  const allowed = possible.filter((use) => allows(granted.data?.[route(use)], 'update') && (!stored || use.type === type))
  return (
    <RecordPage
      mount={mount}
      of={roles}
      name={name}
      tabs={allowed.map(({ id, label, Form }) => ({ id, label, show: () => <Form mount={mount} role={name} stored={stored} /> }))}
      form={{
        ...roleForm(type, typed.allow_host_certificates === 'true' || !!stored?.allow_host_certificates),
        ...(type === 'ca' && typed.allow_empty_principals === 'true' && { needs: [] }),
        above: !name && (
          <Select label="Key type" field="key_type" hint={typeHints[type]} value={type} onChange={(v) => choose(v as KeyType)} options={keyTypes} />
        ),
        onEdit: setTyped,
      }}
    />
  )
}
