import { read, readIn } from '../../api/client'
import type { Grant as ReportRow } from '../../api/generated'
import { limited } from '../../api/limit'
import { type Login, username, userPath } from '../identity/people/person'
import { competes, type HeldRule, parseHeldRules } from './conflicts'
import { type Grantee, ignoreMissing, policyPath } from './grants'
import { grantRules, type Target } from './policy'

/** Bounds the requests for a large group. */
const maxRecords = 500

/**
 * Reads the rules of a person, or of a group and its members: from their records, groups and userpass users.
 * `report` adds the policies of their open sessions. `unchecked` names what could not be read or understood.
 * `assigned` has the policies in the grantee's own record.
 */
export async function readHeldRules(target: Target, grantee: Grantee, report: ReportRow[], signal: AbortSignal) {
  const policies = new Set(['default'])
  const unchecked = new Set<string>()
  const visited = new Set<string>()
  let assigned: string[] = []

  async function readOnce<T>(key: string, description: string, request: () => Promise<{ data: T }>) {
    if (visited.has(key)) return undefined
    visited.add(key)

    try {
      return (await limited(signal, request).catch(ignoreMissing))?.data
    } catch {
      unchecked.add(description)
      return undefined
    }
  }

  function addPolicies(names: (string | undefined)[] | null | undefined) {
    for (const name of names ?? []) {
      if (name && name !== 'root') policies.add(name)
    }
  }

  async function visitEntity(id: string) {
    if (visited.size > maxRecords) {
      unchecked.add('some members')
      return
    }

    const entity = await readOnce(id, 'some people', () => read(`identity/entity/id/${id}`, { signal }))
    if (!entity) return

    if (id === grantee.id) assigned = entity.policies
    addPolicies(entity.policies)
    addPolicies(report.filter((row) => row.entity === entity.name).flatMap((row) => row.rules.map((rule) => rule.policy)))
    await Promise.all(entity.group_ids.map((group) => visitGroup(group, false)))
    await Promise.all(entity.aliases.map(visitLogin))
  }

  async function visitLogin(login: Login) {
    const description = `policies from signing in at ${login.mount_path}`
    if (login.mount_type === 'userpass') {
      const user = await readOnce(userPath(login), description, () => readIn('auth/userpass', login.mount_path, `users/${username(login)}`, { signal }))
      addPolicies(user?.token_policies)
    } else if (login.mount_path) {
      unchecked.add(description)
    }
  }

  async function visitGroup(id: string, withMembers: boolean) {
    const group = await readOnce(`${id} ${withMembers}`, 'some groups', () => read(`identity/group/id/${id}`, { signal }))
    if (!group) return

    if (id === grantee.id) assigned = group.policies
    addPolicies(group.policies)
    await Promise.all((group.parent_group_ids ?? []).map((parent) => visitGroup(parent, false)))
    if (!withMembers) return

    if (group.type === 'external') unchecked.add('members who have not signed in')
    await Promise.all((group.member_group_ids ?? []).map((member) => visitGroup(member, true)))
    await Promise.all((group.member_entity_ids ?? []).map(visitEntity))
  }

  async function readRules(policy: string): Promise<HeldRule[]> {
    const stored = await readOnce(policyPath(policy), `the policy ${policy}`, () => read(policyPath(policy), { signal }))
    const parsed = parseHeldRules(policy, stored?.policy ?? '')
    const granted = grantRules(target, 'editor')
    const relevant = (parsed ?? []).filter((rule) => granted.some((own) => competes(own, rule.path.replace(/\{\{.*/, '*'))))
    const plain = relevant.filter((rule) => !rule.path.includes('{{'))

    if (!parsed || plain.length < relevant.length) unchecked.add(`the policy ${policy}`)
    return plain
  }

  if (grantee.user) await visitLogin(grantee.user)
  else if (grantee.of === 'entity') await visitEntity(grantee.id)
  else await visitGroup(grantee.id, true)

  const held = (await Promise.all([...policies].map(readRules))).flat()
  return { held, assigned, unchecked: [...unchecked] }
}
