import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { useState } from 'react'
import { remove } from '../../api/client'
import { isMissing } from '../../api/errors'
import { useGrants } from '../../api/useGrants'
import { Button, Confirm, Empty, Loading, Note, PageHead } from '../../kit'
import { mayDiscard } from '../../kit/leaving'
import { Tabs } from '../../kit/parts'
import { type Collection, engineKey, overviewLink, record } from '../engines/records'
import { Back } from './parts'
import { RoleSettings } from './RoleSettings'
import { IssueCertificate, RoleSnippets, SignCsr } from './UseRole'

export const roles: Collection = {
  id: 'roles',
  many: 'Roles',
  one: 'role',
  createNeeds: 'create or update',
  about: 'A role limits the names that a certificate may contain, and sets the certificate’s lifetime.',
  deleted: 'Certificates issued with this role stay valid until they expire or are revoked.',
}

/** The page of a role, or without `name` the form for a new one. */
export function RolePage({ mount, name }: { mount: string; name: string }) {
  if (name) return <ExistingRole mount={mount} name={name} />
  return (
    <div>
      <PageHead above={<Back mount={mount} />} title="Create a role" about={roles.about} />
      <RoleSettings mount={mount} name="" />
    </div>
  )
}

function ExistingRole({ mount, name }: { mount: string; name: string }) {
  const path = `roles/${name}`
  const may = useGrants(mount, [path, `issue/${name}`, `sign/${name}`])
  const found = useQuery({ ...record(mount, 'roles', name), enabled: !!may?.(path, 'read') })
  if (!may || found.isLoading) return <Loading />
  // A page that has loaded stays, because it may show a private key.
  if (isMissing(found.error) && !found.data)
    return (
      <Empty icon="people" title="There is no such role">
        <p>It may have been deleted.</p>
      </Empty>
    )
  // The server cannot generate a key of the type "any".
  const issues = may(`issue/${name}`, 'update') && found.data?.key_type !== 'any'
  const signs = may(`sign/${name}`, 'update')
  const usable = issues || signs
  return (
    <div>
      <PageHead above={<Back mount={mount} />} title={name} about="Role">
        {may(path, 'delete') && <DeleteRole mount={mount} name={name} />}
      </PageHead>
      {isMissing(found.error) && <Note kind="warn">This role has been deleted.</Note>}
      <Tabs
        label="Role"
        tabs={[
          issues && { id: 'issue', label: 'Issue a certificate', show: () => <IssueCertificate mount={mount} role={name} /> },
          signs && { id: 'sign', label: 'Sign a CSR', show: () => <SignCsr mount={mount} role={name} /> },
          (may(path, 'read') || !usable) && { id: 'settings', label: 'Settings', show: () => <RoleSettings mount={mount} name={name} /> },
          usable && { id: 'use', label: 'Use it', show: () => <RoleSnippets mount={mount} role={name} issues={issues} signs={signs} /> },
        ]}
      />
    </div>
  )
}

function DeleteRole({ mount, name }: { mount: string; name: string }) {
  const client = useQueryClient()
  const navigate = useNavigate()
  const [asking, ask] = useState(false)
  return (
    <>
      <Button icon="trash" onPress={async () => (await mayDiscard()) && ask(true)}>
        Delete
      </Button>
      {asking && (
        <Confirm
          title={`Delete ${name}?`}
          action="Delete"
          typed={name}
          onClose={() => ask(false)}
          run={async (confirmed) => {
            await remove(`${mount}roles/${name}`, confirmed)
            await client.invalidateQueries({ queryKey: engineKey(mount), refetchType: 'none' })
            void navigate({ ...overviewLink(mount), ignoreBlocker: true })
          }}
        >
          {roles.deleted}
        </Confirm>
      )}
    </>
  )
}
