import { readIn, writeIn } from '../../api/client'
import { useMay } from '../../api/queries'
import { Note } from '../../kit'
import { StaticCredentials } from '../engines/Credentials'
import { ConfigPage, ConfigSummary, useEngineConfig } from '../engines/EngineConfig'
import { Overview, useRecordAddress } from '../engines/Overview'
import { RecordPage, RotateButton } from '../engines/RecordPage'
import type { Collection } from '../engines/records'

const staticRoles: Collection = {
  id: 'static-role',
  many: 'Static roles',
  one: 'static role',
  about: 'A static role rotates the password of an existing directory account.',
  deleted: 'The directory account keeps its current password, but you can no longer read that password here.',
}

/** An LDAP secrets engine: its overview, or the page that the address names. */
export default function Ldap({ mount }: { mount: string }) {
  const { path, id, name } = useRecordAddress()
  if (path === 'config') return <Config mount={mount} />
  if (id === staticRoles.id) return <StaticRole key={path} mount={mount} name={name} />
  return (
    <Overview mount={mount} about="This engine rotates the passwords of directory accounts." collections={[staticRoles]}>
      <ConfigSummary
        mount={mount}
        fields={['url', 'binddn', 'userdn', 'schema']}
        unset="Not configured yet. Enter the directory’s address and the bind account first."
      />
    </Overview>
  )
}

function Config({ mount }: { mount: string }) {
  return (
    <ConfigPage
      mount={mount}
      about="The directory’s address, and the account that changes passwords."
      first={['url', 'certificate', 'binddn', 'bindpass', 'userdn', 'userattr', 'schema', 'password_policy']}
      actions={
        <RotateButton mount={mount} path="rotate-root" account="the bind account" rotate={(ok) => writeIn('ldap', mount, 'rotate-root', {}, ok)}>
          The bind account gets a new password that only this engine knows. Other applications and auth methods that use this account lose access.
        </RotateButton>
      }
    />
  )
}

function StaticRole({ mount, name }: { mount: string; name: string }) {
  const { data: config } = useEngineConfig(mount, useMay(`${mount}config`, 'read'))
  return (
    <RecordPage
      mount={mount}
      of={staticRoles}
      name={name}
      form={{
        above: !name && (
          <Note kind="warn">
            Creating the role changes the account’s password immediately, unless “Skip import rotation” is on. The engine’s configuration sets this option’s
            default.
          </Note>
        ),
        first: ['username', 'dn', 'rotation_period', 'skip_import_rotation'],
        needs: ['username', 'rotation_period'],
        skip: name ? ['name', 'skip_import_rotation'] : ['name'],
        nested: true,
        begin: { rotation_period: '24h', skip_import_rotation: config?.skip_static_role_import_rotation },
        hints: config
          ? undefined
          : {
              skip_import_rotation:
                'Keep the current password until the first rotation. If you do not touch this checkbox, the default from the engine’s configuration applies.',
            },
      }}
      actions={
        <RotateButton mount={mount} path={`rotate-role/${name}`} account={name} rotate={(ok) => writeIn('ldap', mount, `rotate-role/${name}`, {}, ok)}>
          The account gets a new password. Applications that use the old password must fetch the new one.
        </RotateButton>
      }
    >
      <StaticCredentials mount={mount} path={`static-cred/${name}`} read={(signal) => readIn('ldap', mount, `static-cred/${name}`, { signal })} />
    </RecordPage>
  )
}
