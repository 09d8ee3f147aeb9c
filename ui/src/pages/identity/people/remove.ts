import type { QueryClient } from '@tanstack/react-query'
import { remove, write } from '../../../api/client'
import { isForbidden, isMissing } from '../../../api/errors'
import type { Confirmed } from '../../../api/permits'
import { reread } from '../../../api/records'
import { session } from '../../../api/session'
import { enforcements } from '../../factors/factors'
import type { Entity } from '../identity'
import { externalLogins, hasPassword, isSelf, type Person, sameLogins, userPath } from './person'
import type { Right } from './rights'
import { isOwnRule } from './rules'
import { runSteps } from './steps'
import { revokeRights, revokeTokens } from './tokens'
import { entityOf, readEntity } from './users'

export function removeRights({ entity, logins }: Person): Right[] {
  const users = logins.filter(hasPassword).map((login): Right => [userPath(login), 'delete'])
  return [entity ? [`identity/entity/id/${entity.id}`, 'update', 'delete'] : ['identity/lookup/entity', 'update'], ...users, ...revokeRights]
}

export class EntityGone extends Error {
  constructor({ label }: Person) {
    super(`The entity of ${label} no longer exists, but their logins may still work. Check the list of people.`)
  }
}

/** The person may have gained a login or an entity since the page loaded. */
export async function reload(person: Person): Promise<Person> {
  const [login] = person.logins
  try {
    const entity = person.entity ? await readEntity(person.entity.id) : login && (await entityOf(login))
    return entity ? { ...person, entity, logins: entity.aliases } : person
  } catch (error) {
    throw isMissing(error) ? new EntityGone(person) : error
  }
}

async function block(entity: Entity) {
  const path = `identity/entity/id/${entity.id}` as const
  await write(path, { disabled: true }, (await reread(path)).checked)
}

/** A first sign-in, a new alias or a merge during the removal leaves access that the earlier steps did not see. */
async function checkUnchanged(before: Person) {
  const after = await reload(before)
  if (!sameLogins(after, before)) throw new Error('Their logins changed meanwhile. Press Remove again.')
  if (after.entity && !after.entity.disabled) throw new Error('Somebody unblocked them meanwhile.')
}

async function deleteEntity(client: QueryClient, entity: Entity, confirmed: Confirmed) {
  try {
    for (const rule of await client.fetchQuery({ ...enforcements, staleTime: 0 })) {
      if (isOwnRule(rule, entity)) await remove(`identity/mfa/login-enforcement/${rule.name}`, confirmed)
    }
  } catch (error) {
    if (!isForbidden(error)) throw error // a rule for a deleted entity has no effect
  }

  await remove(`identity/entity/id/${entity.id}`, confirmed)
}

/** Keeps the disabled entity of a person with an external login. Without it, the next sign-in would create a new entity. */
export async function removePerson(client: QueryClient, shown: Person, confirmed: Confirmed) {
  const person = await reload(shown)
  const { entity, logins } = person

  const state = session.now()
  if (state.kind !== 'out' && isSelf(person, state.who, session.namespace())) throw new Error('You cannot remove yourself. Ask another administrator.')

  const users = logins.filter(hasPassword)
  const isKept = externalLogins(logins).length > 0
  await runSteps([
    entity && ['block the person', () => block(entity)],
    users.length > 0 && ['delete passwords', () => Promise.all(users.map((login) => remove(userPath(login), confirmed)))],
    ['revoke tokens', () => revokeTokens(person, confirmed)],
    ['check the result', () => checkUnchanged(person)],
    entity && !isKept && ['delete the person', () => deleteEntity(client, entity, confirmed)],
  ])
  return { isKept }
}
