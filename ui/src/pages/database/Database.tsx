import { Overview, useRecordAddress } from '../engines/Overview'
import { Connection } from './Connection'
import { connections, roles, staticRoles } from './database'
import { Role, StaticRole } from './Roles'

/** A database engine: its lists, or the record that the address names. */
export default function Database({ mount }: { mount: string }) {
  const { path, id, name } = useRecordAddress()
  if (id === connections.id) return <Connection key={path} mount={mount} name={name} />
  if (id === roles.id) return <Role key={path} mount={mount} name={name} />
  if (id === staticRoles.id) return <StaticRole key={path} mount={mount} name={name} />
  return (
    <Overview
      mount={mount}
      about="This engine creates database users on demand, and rotates the passwords of existing users."
      collections={[connections, roles, staticRoles]}
    />
  )
}
