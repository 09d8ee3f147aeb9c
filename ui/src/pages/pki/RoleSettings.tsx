import { useQuery } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { useState } from 'react'
import { useFresh } from '../../kit/Fresh'
import { Settings } from '../../kit/Settings'
import { pageLink, record } from '../engines/records'
import { issuers, useRefresh } from './pki'
import { roleHints } from './roleHints'

/** The form of a role. An empty `name` creates one. */
export function RoleSettings({ mount, name }: { mount: string; name: string }) {
  const refresh = useRefresh(mount)
  const navigate = useNavigate()
  const found = useFresh(record(mount, 'roles', name))
  const all = useQuery(issuers(mount)).data ?? []
  const [needsDomains, setNeedsDomains] = useState(true)
  const saved = async (savedName: string, isNew: boolean) => {
    await refresh()
    if (isNew) void navigate({ ...pageLink(mount, `roles/${savedName}`), ignoreBlocker: true })
  }
  const display = (field: string, value: unknown) => {
    if (field === 'issuer_ref') return all.find((i) => i.id === value)?.label ?? String(value)
    return value !== null && (Array.isArray(value) ? value.join(', ') : String(value))
  }
  return (
    <Settings
      one="role"
      under={`${mount}roles/`}
      name={name}
      createNeeds="create or update"
      replaces
      first={[
        'allowed_domains',
        'allow_subdomains',
        'allow_bare_domains',
        'allow_wildcard_certificates',
        'allow_ip_sans',
        'allow_any_name',
        'ttl',
        'max_ttl',
        'issuer_ref',
        'key_type',
        'key_bits',
      ]}
      begin={{ allow_subdomains: true, allow_bare_domains: true, allow_wildcard_certificates: false }}
      needs={needsDomains ? ['allowed_domains'] : []}
      onEdit={(values) => setNeedsDomains(values.allow_subdomains === 'true' && values.allow_any_name !== 'true')}
      skip={['name', 'backend', 'no_store_metadata']}
      tall={(field) => field === 'policy_identifiers'} // a single line would join the OIDs into one
      hints={roleHints(all, found.data?.issuer_ref)}
      found={found}
      saved={saved}
      shown={display}
    />
  )
}
