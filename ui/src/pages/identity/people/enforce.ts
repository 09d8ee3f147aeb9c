import { type QueryClient, queryOptions } from '@tanstack/react-query'
import { read, write } from '../../../api/client'
import { isForbidden, isMissing } from '../../../api/errors'
import type { MfaapiEnforcementInfo } from '../../../api/generated'
import { isWithin, parentsOf } from '../../../api/namespace'
import { ifFree, NameTaken } from '../../../api/records'
import { session } from '../../../api/session'
import { methods } from '../../factors/factors'
import { type Right, requireRights } from './rights'
import { ownRuleName, rulesByLogin } from './rules'
import { readEntity } from './users'

export const enforceRights = (entityId: string): Right[] => [
  ['identity/mfa/method', 'list'],
  ['identity/mfa/login-enforcement', 'list'],
  [`identity/mfa/login-enforcement/${ownRuleName(entityId)}`, 'read', 'update'],
]

/** The enforcements of this namespace and its parents, which all apply. */
export const effectiveRules = queryOptions({
  queryKey: ['mfa', 'effective'],
  staleTime: 0,
  queryFn: async ({ signal }) => {
    const namespaces = [session.namespace(), ...parentsOf(session.namespace())]
    const rules: MfaapiEnforcementInfo[] = []
    let isComplete = session.home() === ''

    for (const namespace of namespaces.filter((path) => isWithin(path, session.home()))) {
      try {
        const { data } = await read('identity/mfa/login-enforcement', { query: { list: true }, namespace, signal })
        rules.push(...Object.values(data.key_info))
      } catch (error) {
        if (isForbidden(error) && namespace !== namespaces[0]) isComplete = false
        else if (!isMissing(error)) throw error
      }
    }
    return { rules, isComplete }
  },
})

/** Never enables self-enrolment on an existing method, because that would affect its other users. */
async function ensureMethod(client: QueryClient) {
  const all = await client.fetchQuery({ ...methods, staleTime: 0 })
  const usable = all.find((method) => method.type === 'totp' && method.enable_self_enrollment)
  if (usable) return usable.id

  await requireRights(client, [['identity/mfa/method/totp', 'update']])
  const created = await write('identity/mfa/method/totp', { issuer: 'Strongroom', enable_self_enrollment: true })
  if (!created) throw new Error('The server returned no MFA method.')
  return created.data.method_id
}

/** Requires a code from this entity alone, unless all its logins already need a second factor. */
export async function requireFactor(client: QueryClient, entityId: string) {
  const entity = await readEntity(entityId)
  const { rules } = await client.fetchQuery(effectiveRules)
  const logins = rulesByLogin({ label: entity.name, logins: entity.aliases, entity }, rules)
  if (logins.length > 0 && logins.every((login) => login.rules.length > 0)) return

  const path = `identity/mfa/login-enforcement/${ownRuleName(entityId)}` as const
  const free = await ifFree(path)
  if (!free) throw new NameTaken('rule', ownRuleName(entityId))
  await write(path, { mfa_method_ids: [await ensureMethod(client)], identity_entity_ids: [entityId] }, free)

  // What was read above is outdated now. Invalidating it would not stop the next page from showing it first.
  client.removeQueries({ queryKey: ['mfa'], type: 'inactive' })
}
