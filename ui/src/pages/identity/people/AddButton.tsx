import { useQuery } from '@tanstack/react-query'
import { lazy, Suspense, useState } from 'react'
import { allows, capabilities, mounts, useMay } from '../../../api/queries'
import { Button } from '../../../kit'
import { mountName } from './person'
import { useRights } from './rights'
import { userpassMounts } from './users'

const AddPerson = lazy(() => import('./AddPerson'))

/** The userpass mounts in which the token may create users, or the default one if it has to be enabled first. */
function useWritableMounts() {
  const { data } = useQuery(mounts)
  const mayEnable = useMay('sys/auth/userpass', 'update', 'sudo')
  const names = userpassMounts(data).map(mountName)
  if (data && names.length === 0 && mayEnable) names.push('userpass')

  const newUser = (mount: string) => `auth/${mount}/users/new`
  const { data: granted } = useQuery({ ...capabilities(names.map(newUser)), enabled: names.length > 0 })
  return names.filter((mount) => allows(granted?.[newUser(mount)], 'create', 'read'))
}

export function AddButton() {
  const [isOpen, setOpen] = useState(false)
  const writable = useWritableMounts()
  const mayCreate = useRights([
    ['identity/entity', 'update'],
    ['identity/entity/id/new', 'read', 'update'],
    ['identity/entity-alias', 'update'],
    ['identity/lookup/entity', 'update'],
  ])

  return (
    <>
      {mayCreate && writable.length > 0 && (
        <Button small look="primary" icon="plus" onPress={() => setOpen(true)} data-create>
          Add a person
        </Button>
      )}
      <Suspense>{isOpen && <AddPerson mounts={writable} onClose={() => setOpen(false)} />}</Suspense>
    </>
  )
}
