import { useState } from 'react'
import { useMay } from '../../api/queries'
import { PageHead } from '../../kit'
import { Tabs } from '../../kit/parts'
import { useLinkedTab } from '../../kit/useLinkedTab'
import { Accessors } from './Accessors'
import { Create } from './Create'
import { Leases } from './Leases'
import { LookUp } from './LookUp'

/** Looks up, lists, creates and revokes tokens and leases. */
export default function Tokens() {
  const mayList = useMay('auth/token/accessors', 'list', 'sudo')
  const mayLookUp = useMay('auth/token/lookup-accessor', 'update')
  const mayLeases = useMay('sys/leases/lookup/auth', 'list', 'sudo')
  const mayCreate = useMay('auth/token/create', 'update')
  const [, setTab] = useLinkedTab()
  const [accessor, setAccessor] = useState('')
  return (
    <div>
      <PageHead title="Tokens and leases" about="Create tokens, and look up or revoke tokens and leases." />
      <Tabs
        label="About tokens"
        tabs={[
          { id: 'lookup', label: 'Look up', show: () => <LookUp key={accessor} given={accessor} /> },
          mayList && {
            id: 'list',
            label: 'All tokens',
            show: () => (
              <Accessors
                mayLookUp={mayLookUp}
                onOpen={(a) => {
                  setAccessor(a)
                  setTab('lookup')
                }}
              />
            ),
          },
          mayLeases && { id: 'leases', label: 'Leases', show: () => <Leases /> },
          mayCreate && { id: 'create', label: 'Create a token', show: () => <Create /> },
        ]}
      />
    </div>
  )
}
