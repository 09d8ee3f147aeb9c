import { type ReactNode, useState } from 'react'
import { useNamespace, useSession } from '../../../api/queries'
import { Badge, Button, Note, PageHead } from '../../../kit'
import { Tabs, Trail } from '../../../kit/parts'
import { SecretDialog } from '../../../kit/SecretDialog'
import { isOpaque } from '../labels'
import { Access } from './Access'
import { Groups } from './Groups'
import { InvitationDialog } from './InvitationMessage'
import { Lockouts } from './Lockouts'
import { Logins } from './Logins'
import { hasPassword, isSelf, type Person } from './person'
import { RemovePerson } from './RemovePerson'
import { ResetPerson, useResettable } from './ResetPerson'
import { removeRights } from './remove'
import { useRights } from './rights'
import { Sessions } from './Sessions'

/** `settings` edits the entity itself. `notice` appears above the overview. */
export function PersonPage({ person, settings, notice }: { person: Person; settings?: ReactNode; notice?: ReactNode }) {
  const state = useSession()
  const namespace = useNamespace()
  const [dialog, setDialog] = useState<'invitation' | 'reset' | 'remove'>()
  const [password, setPassword] = useState<string>()
  const close = () => setDialog(undefined)

  const isMe = state.kind !== 'out' && isSelf(person, state.who, namespace)
  const isApplication = person.logins.length > 0 && person.logins.every(isOpaque)
  const users = person.logins.filter(hasPassword)
  const mayRemove = useRights(removeRights(person))
  const resettable = useResettable(person, isMe)
  const mayReset = resettable.users.length > 0 || resettable.factors || resettable.sessions

  const overview = (
    <div className="stack">
      {notice}
      {person.entity?.disabled && (
        <Note kind="warn">
          Blocked: they cannot sign in, and their tokens and unopened links are refused. Their leases stay valid, as do tokens that they created as orphans or
          in another namespace. To undo this, clear “Disabled” in Settings.
        </Note>
      )}
      <Lockouts logins={person.logins} />
      <Logins person={person} offersFactor={!isApplication} />
      {person.entity && <Groups entity={person.entity} />}
      <Access person={person} />
      <Sessions person={person} />
    </div>
  )

  return (
    <div>
      <PageHead above={<Trail steps={[{ label: 'People', link: { to: '/identity' } }]} />} title={person.label}>
        {isMe && <Badge kind="accent">This is you</Badge>}
        {users.length > 0 && !person.entity?.disabled && <Button onPress={() => setDialog('invitation')}>Show invitation</Button>}
        {mayReset && !isApplication && (
          <Button icon="refresh" onPress={() => setDialog('reset')}>
            Reset…
          </Button>
        )}
        {mayRemove && !isMe && (
          <Button icon="trash" onPress={() => setDialog('remove')}>
            Remove…
          </Button>
        )}
      </PageHead>
      {settings ? (
        <Tabs
          label={`About ${person.label}`}
          tabs={[
            { id: 'overview', label: 'Overview', show: () => overview },
            { id: 'settings', label: 'Settings', show: () => settings },
          ]}
        />
      ) : (
        overview
      )}
      {dialog === 'invitation' && <InvitationDialog label={person.label} logins={users} onClose={close} />}
      {dialog === 'reset' && <ResetPerson person={person} may={resettable} isSelf={isMe} onPassword={setPassword} onClose={close} />}
      {dialog === 'remove' && <RemovePerson person={person} onClose={close} />}
      {password && <SecretDialog title={`${person.label} was reset`} what="password" secret={password} onClose={() => setPassword(undefined)} />}
    </div>
  )
}
