import { list, write } from '../../../api/client'
import { ApiError } from '../../../api/errors'
import type { SysTokenInfo } from '../../../api/generated'
import { limited } from '../../../api/limit'
import type { Confirmed } from '../../../api/permits'
import { session } from '../../../api/session'
import { ownsToken, type Person } from './person'
import type { Right } from './rights'

const pageSize = 200

export const findRights: Right[] = [
  ['auth/token/accessors', 'list', 'sudo'],
  ['auth/token/lookup-accessor', 'update'],
]
export const revokeRights: Right[] = [...findRights, ['auth/token/revoke-accessor', 'update']]

/** A token can expire, or be revoked with its parent, after it was listed. */
function ignoreGone(error: unknown): undefined {
  const isGone = error instanceof ApiError && error.message.includes('invalid accessor')
  if (!isGone) throw error
}

const listAccessors = (signal: AbortSignal, after?: string) => list('auth/token/accessors', { query: { limit: pageSize, after }, signal })

export const hasManyTokens = async (signal: AbortSignal) => (await listAccessors(signal)).length >= pageSize

/** The API cannot list tokens by entity, so this looks up every service token of the namespace. It fails if any lookup fails. */
export async function findTokens(person: Person, signal: AbortSignal) {
  const lookUp = (accessor: string) => limited(signal, () => write('auth/token/lookup-accessor', { accessor }, { signal }).catch(ignoreGone))
  const found: SysTokenInfo[] = []

  let accessors = await listAccessors(signal)
  while (accessors.length > 0) {
    for (const response of await Promise.all(accessors.map(lookUp))) {
      if (response && ownsToken(person, response.data)) found.push(response.data)
    }
    accessors = await listAccessors(signal, accessors.at(-1))
  }
  return found
}

export const revokeToken = (accessor: string, confirmed: Confirmed) => write('auth/token/revoke-accessor', { accessor }, confirmed).catch(ignoreGone)

/** Keeps the session's own token. Revoking also reaches leases and child tokens in other namespaces, which disabling the entity does not. */
export async function revokeTokens(person: Person, confirmed: Confirmed) {
  const state = session.now()
  const own = state.kind === 'out' ? '' : state.who.accessor

  for (const { accessor } of await findTokens(person, session.signal())) {
    if (accessor !== own) await revokeToken(accessor, confirmed)
  }
}
