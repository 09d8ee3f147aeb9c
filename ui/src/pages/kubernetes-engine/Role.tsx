import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { useMay } from '../../api/queries'
import { Select } from '../../kit'
import { RecordPage } from '../engines/RecordPage'
import { type Collection, record } from '../engines/records'
import { Token } from './Token'

export const roles: Collection = {
  id: 'roles',
  many: 'Roles',
  one: 'role',
  about: 'A role defines which service account a token is for, and in which namespaces tokens can be generated.',
  deleted: 'Existing tokens and service accounts are kept until their leases expire.',
}

/** A role sets exactly one of these fields. */
const modes = [
  { value: 'service_account_name', label: 'An existing service account' },
  { value: 'kubernetes_role_name', label: 'A new service account, bound to an existing Role or ClusterRole' },
  { value: 'generated_role_rules', label: 'A new service account, with a new Role or ClusterRole' },
]
/** The fields that apply only if the engine creates objects. */
const ofCreatedObjects = ['kubernetes_role_type', 'allow_cluster_role_binding', 'name_template', 'extra_labels', 'extra_annotations']

const exampleRules = 'rules:\n- apiGroups: [""]\n  resources: [pods]\n  verbs: [get, list]'

/** A role, or without a name the form that creates one. */
export function Role({ mount, name }: { mount: string; name: string }) {
  const [chosen, choose] = useState('service_account_name')
  const { data: stored } = useQuery(record(mount, roles.id, name))
  const mayGenerate = useMay(name && `${mount}creds/${name}`, 'update')
  const mode = modes.find((m) => stored?.[m.value])?.value ?? chosen
  const creates = mode !== 'service_account_name'
  const unused = [...modes.map((m) => m.value).filter((f) => f !== mode), ...(creates ? [] : ofCreatedObjects)]
  return (
    <RecordPage
      mount={mount}
      of={roles}
      name={name}
      form={{
        above: !name && <Select label="Generate tokens for" value={chosen} onChange={choose} options={modes} />,
        first: [mode, 'allowed_kubernetes_namespaces', ...(creates ? ['kubernetes_role_type'] : []), 'token_default_ttl', 'token_max_ttl'],
        needs: [mode],
        skip: name ? ['name'] : ['name', ...unused], // an edit can change the mode
        tall: (field) => field === 'generated_role_rules' || field === 'allowed_kubernetes_namespace_selector',
        begin: { generated_role_rules: exampleRules, token_default_ttl: '1h', token_max_ttl: '24h' },
      }}
    >
      {mayGenerate && <Token mount={mount} role={name} stored={stored} />}
    </RecordPage>
  )
}
