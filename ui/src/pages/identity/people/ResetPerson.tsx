import { useQueries, useQuery, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { write, writeIn } from '../../../api/client'
import type { Confirmed } from '../../../api/permits'
import { useMay } from '../../../api/queries'
import { Check, Confirm, Note, toast } from '../../../kit'
import { methods } from '../../factors/factors'
import { random } from '../../secrets/Generate'
import { externalLogins, hasPassword, mountName, type Person, sameLogins, unlockPath, username, userPath } from './person'
import { reload } from './remove'
import { useRights } from './rights'
import { runSteps, type Step } from './steps'
import { revokeRights, revokeTokens } from './tokens'
import { userOf } from './users'

/** Returns the resets that the token allows. It omits the caller's own password, because an interrupted reset would lock them out. */
export function useResettable(person: Person, isSelf: boolean) {
  const logins = isSelf ? [] : person.logins.filter(hasPassword)
  const records = useQueries({ queries: logins.map(userOf) })
  const users = logins.filter((_, i) => records[i]?.data !== null)
  const maySetPasswords = useRights(users.map((login) => [`${userPath(login)}/password`, 'update']))
  const mayUnlock = useRights(users.map((login) => [unlockPath(login), 'update']))

  const { data: known = [] } = useQuery({ ...methods, enabled: useMay('identity/mfa/method', 'list') })
  const mayDestroy = useRights(known.map((method) => [`identity/mfa/method/${method.type}/admin-destroy`, 'update']))
  const mayRevoke = useRights(revokeRights)

  // Offer nothing until these rights are known, or an early reset would silently skip steps.
  if ([maySetPasswords, mayUnlock, mayRevoke].includes(undefined)) return { users: [], lockouts: false, factors: false, sessions: false }

  return { users: maySetPasswords ? users : [], lockouts: !!mayUnlock, factors: !!person.entity && known.length > 0 && !!mayDestroy, sessions: !!mayRevoke }
}

interface Props {
  person: Person
  may: ReturnType<typeof useResettable>
  isSelf: boolean
  onPassword: (password: string) => void
  onClose: () => void
}

export function ResetPerson({ person, may, isSelf, onPassword, onClose }: Props) {
  const client = useQueryClient()
  const [wantsPassword, setWantsPassword] = useState(true)
  const [wantsFactors, setWantsFactors] = useState(false)
  const [wantsSessions, setWantsSessions] = useState(true)

  // The logins and rights can change while the dialog is open.
  const password = wantsPassword && may.users.length > 0
  const factors = wantsFactors && may.factors

  // A new password revokes that user's tokens, and cancels their pending logins. Deleting factors cancels those of every auth method.
  const replacesAllLogins = password && externalLogins(person.logins).length === 0
  const keepsPendingLogins = !replacesAllLogins && !factors
  const offersSessions = may.sessions && !replacesAllLogins
  const sessions = wantsSessions && offersSessions

  async function destroyFactors(confirmed: Confirmed) {
    for (const method of await client.fetchQuery({ ...methods, staleTime: 0 })) {
      await write(`identity/mfa/method/${method.type}/admin-destroy`, { method_id: method.id, entity_id: person.entity?.id }, confirmed)
    }
  }

  // A login on this page may now be somebody else's, and a new one would keep its password.
  async function checkLogins() {
    if (!person.entity) return

    const current = await reload(person)
    if (!sameLogins(current, person)) throw new Error('Their logins changed, so nothing was reset. Reload the page.')
  }

  async function run(confirmed: Confirmed) {
    if (!password && !factors && !sessions) throw new Error('Choose what to reset.')
    await checkLogins()

    const generated = random()
    const passwordSteps = may.users.map(
      (login): Step => [
        `replace the password at ${mountName(login)}`,
        () => writeIn('auth/userpass', login.mount_path, `users/${username(login)}/password`, { password: generated }),
      ],
    )

    // Factors go after passwords and tokens: the old password or a recent session could enrol a new one.
    await runSteps([
      ...(password ? passwordSteps : []),
      password && may.lockouts && ['clear failed logins', () => Promise.all(may.users.map((login) => write(unlockPath(login), {})))],
      sessions && ['revoke tokens', () => revokeTokens(person, confirmed)],
      factors && ['delete second factors', () => destroyFactors(confirmed)],
      // A pending login may have finished between the last two steps.
      sessions && factors && ['revoke tokens issued meanwhile', () => revokeTokens(person, confirmed)],
    ])

    for (const key of ['tokens', 'lockouts']) void client.invalidateQueries({ queryKey: [key] })
    if (password) onPassword(generated)
    else toast(`${person.label} was reset.`)
  }

  return (
    <Confirm title={`Reset ${person.label}`} action="Reset" waits run={run} onClose={onClose}>
      <div className="stack">
        {may.users.length > 0 && (
          <Check checked={password} onChange={setWantsPassword}>
            Generate a new password for {may.users.map(mountName).join(' and ')}
          </Check>
        )}
        {password && <p className="small">This revokes the sessions of the old password, with their child tokens, leases and unopened links.</p>}
        {may.factors && (
          <Check checked={factors} onChange={setWantsFactors}>
            {isSelf ? 'Delete your second factors' : 'Delete their second factors'}
          </Check>
        )}
        {offersSessions && (
          <Check checked={sessions} onChange={setWantsSessions}>
            {isSelf ? 'Revoke your other sessions' : `Revoke their ${password ? 'other ' : ''}sessions`}
          </Check>
        )}
        {sessions && <p className="small">This revokes service tokens, with child tokens and leases, but not a login’s batch token or unopened links.</p>}
        {(password || sessions) && <p className="small">Orphan tokens, secret IDs and certificates stay valid.</p>}
        {keepsPendingLogins && <p className="small">A sign-in that is waiting for a second factor can still finish, for up to 5 minutes.</p>}
        {isSelf && <p className="small">Change your own password under “Password and second factors”.</p>}
        {factors && (
          <Note kind="warn">If self-enrollment is on, anyone with their password can enroll the next factor. Otherwise an administrator must enroll them.</Note>
        )}
      </div>
    </Confirm>
  )
}
