import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { allows, capabilities } from '../../api/queries'
import { Loading, PageHead } from '../../kit'
import { Tabs } from '../../kit/parts'
import { useLinkedTab } from '../../kit/useLinkedTab'
import { Accessors } from './Accessors'
import { Create } from './Create'
import { Leases } from './Leases'
import { LookUp } from './LookUp'

/** Checked together, so that the tabs appear at once and the page opens on the right one. */
const paths = { list: 'auth/token/accessors', lookUp: 'auth/token/lookup-accessor', leases: 'sys/leases/lookup/auth', create: 'auth/token/create' }

/** Looks up, lists, creates and revokes tokens and leases. */
export default function Tokens() {
  const { data: granted, isPending } = useQuery(capabilities(Object.values(paths)))
  const mayList = allows(granted?.[paths.list], 'list', 'sudo')
  const mayLookUp = allows(granted?.[paths.lookUp], 'update')
  const mayLeases = allows(granted?.[paths.leases], 'list', 'sudo')
  const mayCreate = allows(granted?.[paths.create], 'update')
  const [, setTab] = useLinkedTab()
  const [accessor, setAccessor] = useState('')
  return (
    <div>
      <PageHead title="Tokens and leases" about="Create tokens, and look up or revoke tokens and leases." />
      {isPending ? (
        <Loading />
      ) : (
        <Tabs
          label="About tokens"
          tabs={[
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
            { id: 'lookup', label: 'Look up', show: () => <LookUp key={accessor} given={accessor} /> },
            mayLeases && { id: 'leases', label: 'Leases', show: () => <Leases /> },
            mayCreate && { id: 'create', label: 'Create a token', show: () => <Create /> },
          ]}
        />
      )}
    </div>
  )
}
