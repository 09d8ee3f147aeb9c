import { useQuery } from '@tanstack/react-query'
import { read, write } from '../../../api/client'
import { useMay } from '../../../api/queries'
import { Button, Name, Note, Problem, toast } from '../../../kit'
import { useAct } from '../../../kit/useAct'
import { type Login, mountName, unlockPath, username } from './person'

/** Says which logins are locked out after failed sign-ins, and unlocks them. */
export function Lockouts({ logins }: { logins: Login[] }) {
  const { data, error, refetch } = useQuery({
    queryKey: ['lockouts'],
    queryFn: async ({ signal }) => (await read('sys/locked-users', { signal })).data.by_namespace.flatMap((namespace) => namespace.mount_accessors),
    enabled: useMay('sys/locked-users', 'read'),
    gcTime: 0,
    refetchInterval: 30_000, // a lockout expires by itself
  })
  if (error) return <Note kind="warn">Whether they are locked out could not be checked.</Note>

  const isLocked = (login: Login) => data?.some((mount) => mount.mount_accessor === login.mount_accessor && mount.alias_identifiers.includes(username(login)))
  return logins.filter(isLocked).map((login) => <Lockout key={login.mount_accessor} login={login} onUnlocked={refetch} />)
}

function Lockout({ login, onUnlocked }: { login: Login; onUnlocked: () => Promise<unknown> }) {
  const mayUnlock = useMay(unlockPath(login), 'update')
  const act = useAct()

  async function unlock() {
    await write(unlockPath(login), {})
    await onUnlocked()
    toast(`${login.name} was unlocked.`)
  }

  return (
    <>
      <Note kind="warn">
        <div className="spread">
          <span className="break">
            <Name>{login.name}</Name> is locked out of <Name>{mountName(login)}</Name> after too many failed sign-ins. Even the right password is refused until
            the lockout expires.
          </span>
          {mayUnlock && (
            <Button small busy={act.busy} onPress={() => void act.run(unlock)}>
              Unlock
            </Button>
          )}
        </div>
      </Note>
      {act.problem !== undefined && <Problem error={act.problem} />}
    </>
  )
}
