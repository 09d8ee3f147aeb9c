import { useQueryClient } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import type { Confirmed } from '../../../api/permits'
import { Confirm, Note, toast } from '../../../kit'
import { externalLogins, mountName, type Person } from './person'
import { Remains } from './Remains'
import { EntityGone, removePerson } from './remove'

export function RemovePerson({ person, onClose }: { person: Person; onClose: () => void }) {
  const client = useQueryClient()
  const navigate = useNavigate()
  const external = externalLogins(person.logins).map(mountName)

  async function run(confirmed: Confirmed) {
    try {
      const { isKept } = await removePerson(client, person, confirmed)
      toast(isKept ? `${person.label} is blocked, and their tokens are revoked.` : `${person.label} was removed.`)
      await navigate({ to: '/identity', ignoreBlocker: true })
    } catch (error) {
      // The refetch replaces this dialog with "no such entity", which looks like success.
      if (error instanceof EntityGone) toast(error.message, 'bad')
      throw error
    } finally {
      for (const key of ['identity', 'mfa', 'tokens']) void client.invalidateQueries({ queryKey: [key] })
    }
  }

  return (
    <Confirm title={`Remove ${person.label}?`} action="Remove" typed={person.label} waits run={run} onClose={onClose}>
      <div className="stack-s">
        <p>
          They are blocked at once, and their userpass logins are deleted. Their service tokens are revoked, with child tokens and leases. This cannot be
          undone.
        </p>
        {external.length > 0 && (
          <Note kind="warn">
            Their {external.join(' and ')} login cannot be deleted here. They stay listed as blocked, because deleting their entity would let them sign in
            again.
          </Note>
        )}
        <Remains batchTokens="refused" />
        <p>Secrets are kept. If a policy grants folders by username, the next person with this name gets theirs.</p>
      </div>
    </Confirm>
  )
}
