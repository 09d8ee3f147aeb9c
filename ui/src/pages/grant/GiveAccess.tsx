import { lazy, Suspense, useState } from 'react'
import { useMay } from '../../api/queries'
import { Button } from '../../kit'
import type { Target } from './policy'

const AccessDialog = lazy(() => import('./AccessDialog'))

/** The button that opens the grants of a folder or secret. */
export function GiveAccess(target: Target) {
  const [open, setOpen] = useState(false)
  const listsPolicies = useMay('sys/policies/acl/', 'list')
  const readsPolicies = useMay('sys/policies/acl/viewer-new', 'read')
  const listsPeople = useMay('identity/entity/id/', 'list')
  const listsGroups = useMay('identity/group/id/', 'list')
  if (target.kv.own || !listsPolicies || !readsPolicies || !listsPeople || !listsGroups) return null

  return (
    <>
      <Button icon="people" onPress={() => setOpen(true)}>
        Give access
      </Button>
      <Suspense>{open && <AccessDialog target={target} onClose={() => setOpen(false)} />}</Suspense>
    </>
  )
}
