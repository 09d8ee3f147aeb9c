import type { MfaapiEnforcementInfo as Rule } from '../../../api/generated'
import type { Entity } from '../identity'
import { entityIds, type Login, type Person } from './person'

/** Matches an MFA enforcement as the server does. */
export function appliesTo(rule: Rule, login: Login, entity?: Entity) {
  return (
    rule.auth_method_accessors.includes(login.mount_accessor) ||
    rule.auth_method_types.includes(login.mount_type) ||
    entityIds(entity).some((id) => rule.identity_entity_ids.includes(id)) ||
    (entity?.group_ids ?? []).some((id) => rule.identity_group_ids.includes(id))
  )
}

/** The logins that can sign in, each with its enforcements. MFA never applies to the token auth method. */
export const rulesByLogin = ({ logins, entity }: Person, rules: Rule[]) =>
  logins
    .filter((login) => login.mount_path && !/^(ns_)?token$/.test(login.mount_type))
    .map((login) => ({ login, rules: rules.filter((rule) => appliesTo(rule, login, entity)) }))

/** These methods put a person into external groups during the login, before the enforcements are matched. */
const groupMethods = ['ldap', 'oidc', 'jwt', 'github']

export const dependsOnGroups = (login: Login, rules: Rule[]) =>
  groupMethods.includes(login.mount_type) && rules.some((rule) => rule.identity_group_ids.length > 0)

/** Each person has a separate enforcement. In a shared one, concurrent edits could drop somebody. */
export const ownRuleName = (entityId: string) => `person-${entityId}`

/** Whether the UI created this enforcement for the entity, and nobody has extended it to others. */
export function isOwnRule(rule: Rule, entity: Entity) {
  const ids = entityIds(entity)
  const targets = [...rule.auth_method_accessors, ...rule.auth_method_types, ...rule.identity_group_ids, ...rule.identity_entity_ids]
  return ids.map(ownRuleName).includes(rule.name) && targets.every((target) => ids.includes(target))
}
