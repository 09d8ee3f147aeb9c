import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { readIn, writeIn } from '../../api/client'
import { useMay } from '../../api/queries'
import { Hidden } from '../../kit/Hidden'
import type { Values } from '../../kit/SchemaForm'
import { Copyable, LeasedCredentials, StaticCredentials } from '../engines/Credentials'
import { RecordPage, RotateButton } from '../engines/RecordPage'
import { record, recordNames } from '../engines/records'
import { connections, isStatements, roles, staticRoles, toFields } from './database'
import { NotAllowed } from './NotAllowed'
import { TypeSelect } from './TypeSelect'
import { defaultType, hiddenFields, typeOf } from './types'

/** The connection that a role's form names, as far as the token may read it, and the hints that let the form choose one. Pass `onEdit` to the form. */
function useConnection(mount: string, collection: string, role: string) {
  const [typed, setTyped] = useState<string>()
  const { data: stored } = useQuery(record(mount, collection, role))
  const { data: names } = useQuery({ ...recordNames(mount, connections.id), enabled: useMay(`${mount}${connections.id}/`, 'list') })
  const only = !role && names?.length === 1 ? names[0] : undefined
  const wanted = typed ?? stored?.db_name ?? only
  const name = names?.find((n) => n === wanted) ?? ''
  const mayRead = useMay(name && `${mount}${connections.id}/${name}`, 'read')
  const { data: connection } = useQuery({ ...record(mount, connections.id, name), enabled: mayRead })
  const description = names?.length === 0 ? 'There are no connections yet. Create one first.' : 'The database in which this role manages users.'
  return {
    type: typeOf(connection?.plugin_name),
    only,
    hints: { db_name: { title: 'Connection', description, enum: names?.length ? names : undefined, default: stored?.db_name } },
    check: (roleName: string) => connection && roleName && <NotAllowed mount={mount} name={name} connection={connection} role={roleName} />,
    onEdit: (values: Values) => setTyped(values.db_name),
  }
}

/** A role, or without a name the form that creates one, with example statements for the type of its connection. */
export function Role({ mount, name }: { mount: string; name: string }) {
  const { type, only, hints, check, onEdit } = useConnection(mount, roles.id, name)
  const [chosen, choose] = useState(defaultType)
  const mayGenerate = useMay(name && `${mount}creds/${name}`, 'read')
  const example = type ?? chosen
  return (
    <RecordPage
      mount={mount}
      of={roles}
      name={name}
      toFields={toFields}
      form={{
        above: !name && (
          <TypeSelect
            type={example}
            onChange={type ? undefined : choose}
            hint="Determines which example statements this form shows. If you choose a connection, the examples follow that connection’s database type."
          />
        ),
        first: ['db_name', 'creation_statements', 'default_ttl', 'max_ttl'],
        needs: ['db_name', 'creation_statements'],
        skip: hiddenFields(name ? type : example),
        tall: isStatements,
        hints: { ...example.roleHints, ...hints },
        checkName: check,
        begin: { db_name: only, creation_statements: example.creation, default_ttl: '1h', max_ttl: '24h' },
        onEdit,
      }}
    >
      {check(name)}
      {mayGenerate && (
        <LeasedCredentials
          about="Creates a database user for you. The user is deleted when its lease expires."
          generate={() => readIn('database', mount, `creds/${name}`)}
          facts={(c) => [
            ['User', <Copyable text={c.username} what="user" />],
            ['Password', <Hidden text={c.password} what="password" once />],
          ]}
          revocation={(c) => ({ text: `The database user ${c.username} will be deleted.`, done: 'Revoked. The database user was deleted.' })}
        />
      )}
    </RecordPage>
  )
}

/** A static role, or without a name the form that creates one. */
export function StaticRole({ mount, name }: { mount: string; name: string }) {
  const { type, only, hints, check, onEdit } = useConnection(mount, staticRoles.id, name)
  return (
    <RecordPage
      mount={mount}
      of={staticRoles}
      name={name}
      toFields={toFields}
      form={{
        first: ['db_name', 'username', 'rotation_period', 'rotation_schedule', 'rotation_window'],
        needs: ['db_name', 'username'],
        skip: hiddenFields(type),
        tall: isStatements,
        hints,
        checkName: check,
        begin: { db_name: only, rotation_period: '24h' },
        onEdit,
      }}
      actions={
        <RotateButton mount={mount} path={`rotate-role/${name}`} account={name} rotate={(ok) => writeIn('database', mount, `rotate-role/${name}`, {}, ok)}>
          The user gets a new password. Applications that use the old password must fetch the new one.
        </RotateButton>
      }
    >
      {check(name)}
      <StaticCredentials mount={mount} path={`static-creds/${name}`} read={(signal) => readIn('database', mount, `static-creds/${name}`, { signal })} />
    </RecordPage>
  )
}
