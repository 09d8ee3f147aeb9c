import { useQueryClient } from '@tanstack/react-query'
import { writeFields } from '../../api/client'
import { useMay } from '../../api/queries'
import { type Fields, reread } from '../../api/records'
import { Button, Note, Problem } from '../../kit'
import { toBody } from '../../kit/fields'
import { useAct } from '../../kit/useAct'
import { engineKey } from '../engines/records'
import { allowedRoles, allowsRole } from './database'

/** Warns if the connection `name` does not allow the role, and offers to add the role to it. */
export function NotAllowed({ mount, name, connection, role }: { mount: string; name: string; connection: Fields; role: string }) {
  const client = useQueryClient()
  const path = `${mount}config/${name}`
  const mayAllow = useMay(path, 'update') && !/[*,]/.test(role) // such a name would allow other roles
  const act = useAct()
  if (allowsRole(connection, role)) return null
  const allow = async () => {
    const { current, checked } = await reread(path)
    const body = toBody({ properties: { allowed_roles: { type: 'array' } } }, { allowed_roles: [...allowedRoles(current), role].join('\n') })
    await writeFields(path, body, checked)
    await client.invalidateQueries({ queryKey: engineKey(mount) })
  }
  return (
    <>
      <Note kind="warn">
        <p className="break">
          The connection {name} does not allow the role {role} yet, so the role cannot issue credentials.
        </p>
        <p>
          {mayAllow ? (
            <Button small busy={act.busy} onPress={() => void act.run(allow)}>
              Allow this role
            </Button>
          ) : (
            'An administrator can add the role to the connection’s allowed roles.'
          )}
        </p>
      </Note>
      {act.problem !== undefined && <Problem error={act.problem} />}
    </>
  )
}
