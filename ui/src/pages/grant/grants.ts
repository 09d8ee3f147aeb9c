import { list, read, write } from '../../api/client'
import { explain, isMissing } from '../../api/errors'
import { limited } from '../../api/limit'
import type { Confirmed } from '../../api/permits'
import { find, ifFree, reread } from '../../api/records'
import type { Of } from '../identity/identity'
import { type Login, userPath } from '../identity/people/person'
import { entityOf } from '../identity/people/users'
import { isPolicyFor, type Level, levelInName, policyText, type Target } from './policy'

// A grant is a policy assigned to an entity or group. The API does not say who manages a policy, so none is ever edited or deleted here.

export interface Grantee {
  of: Of
  id: string
  name: string
  label: string
  /** Set for a userpass user who has no entity yet. `id` is then a placeholder. */
  user?: Login
}

export interface GrantPolicy {
  name: string
  level: Level
  /** Its text differs from the generated one, so it is not assigned again. */
  modified: boolean
}

export interface Grant {
  grantee: Grantee
  policy: GrantPolicy
}

export const granteePath = ({ of, id }: Pick<Grantee, 'of' | 'id'>) => `identity/${of}/id/${id}` as const
export const policyPath = (name: string) => `sys/policies/acl/${name}` as const

export function ignoreMissing(error: unknown): undefined {
  if (!isMissing(error)) throw error
}

/** The policies that were generated for exactly this folder or secret. */
export async function findPolicies(target: Target, signal: AbortSignal): Promise<GrantPolicy[]> {
  const inspect = async (name: string) => {
    const level = levelInName(target, name)
    if (!level) return []

    const text = (await limited(signal, () => read(policyPath(name), { signal })).catch(ignoreMissing))?.data.policy ?? ''
    return isPolicyFor(target, level, text) ? [{ name, level, modified: text !== policyText(target, level) }] : []
  }

  const names = await list('sys/policies/acl', { signal })
  return (await Promise.all(names.map(inspect))).flat()
}

/** Reads each candidate, because no route lists the holders of a policy. */
export async function findGrants(policies: GrantPolicy[], candidates: Grantee[], signal: AbortSignal) {
  const results = await Promise.allSettled(
    candidates.map(async (grantee) => {
      const record = await limited(signal, () => read(granteePath(grantee), { signal })).catch(ignoreMissing)
      return policies.filter((policy) => record?.data.policies.includes(policy.name)).map((policy) => ({ grantee, policy }))
    }),
  )

  const checked = results.filter((result) => result.status === 'fulfilled')
  return { grants: checked.flatMap((result) => result.value), checked: checked.length }
}

/** Entities and groups have no check-and-set, so the list is read just before it is written. */
async function changePolicies(grantee: Grantee, remove: string[], add: string[]) {
  const { current, checked } = await reread(granteePath(grantee))
  const kept = (current.policies as string[]).filter((name) => !remove.includes(name))
  await write(granteePath(grantee), { policies: [...new Set([...kept, ...add])] }, checked)
}

/** Without canonical_id, a new alias gets a new entity, and an existing alias keeps its own. */
async function ensureEntity(grantee: Grantee): Promise<Grantee> {
  const { user, label } = grantee
  if (!user) return grantee

  const { checked } = await reread(userPath(user))
  await write('identity/entity-alias', { name: user.name, mount_accessor: user.mount_accessor }, checked)

  const entity = await entityOf(user)
  if (!entity) throw new Error(`${label} was removed meanwhile.`)
  return { of: 'entity', id: entity.id, name: entity.name, label }
}

/** Creates the policy if it `isNew`, and assigns it in place of the `replaced` ones. It is safe to repeat, and returns the policy's holder. */
export async function giveAccess(grantee: Grantee, { name, text, isNew }: { name: string; text: string; isNew: boolean }, replaced: string[]) {
  const free = isNew && (await ifFree(policyPath(name)))
  if (free) {
    await write(policyPath(name), { policy: text }, free)
  } else {
    const stored = await find(policyPath(name))
    if (stored?.policy !== text) throw new Error(`Somebody changed or deleted the policy ${name}, so no access was given. Try again to create a new policy.`)
  }

  try {
    const holder = await ensureEntity(grantee)
    await changePolicies(holder, replaced, [name])
    return holder
  } catch (cause) {
    throw new Error(`The policy exists, but may not be assigned to ${grantee.label}. You can safely try again. ${explain(cause).what}`, { cause })
  }
}

export async function removeAccess({ grantee, policy }: Grant, _: Confirmed) {
  await changePolicies(grantee, [policy.name], [])
  return grantee
}
