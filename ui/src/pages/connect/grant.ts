import { dryRunPolicy } from '../../api/access'
import { write, writeIn } from '../../api/client'
import { isForbidden } from '../../api/errors'
import { find, ifFree } from '../../api/records'
import type { Guard } from '../../kit/guard'
import { FieldError } from '../../kit/wrong'
import { kindOf } from '../access/holders'
import { type Application, roleFields, rolePath, type Source } from './application'
import { policy } from './manifests'

const taken = (cause: string) => new FieldError('role', `${cause} Nothing was changed. Choose another name.`)

/** Checks that the name gives the application no other access, and gives nobody else the secret. An interrupted attempt may have left the policy. */
export async function checkName(source: Source, app: Application) {
  const policyPath = `sys/policies/acl/${app.role}`
  const [freeRole, freePolicy] = await Promise.all([ifFree(rolePath(app)), ifFree(policyPath)])
  if (!freeRole) throw taken(`The role ${app.role} already exists.`)
  if (!freePolicy && (await find(policyPath))?.policy !== policy(source)) throw taken(`The policy ${app.role} already exists.`)
  const preview = await dryRunPolicy(app.role, policy(source)).catch((e) => (isForbidden(e) ? undefined : Promise.reject(e)))
  const holder = preview?.data.effects.find(({ kind }) => kind !== 'policy')
  if (holder) throw taken(`A policy of this name is already assigned to the ${kindOf(holder)} “${holder.name}”, which would get this secret too.`)
  return { freeRole, freePolicy, holdersChecked: preview?.data.incomplete === false }
}

/** Creates the policy and the role. */
export async function grantAccess(source: Source, app: Application, guard: Guard) {
  let checked = await checkName(source, app)
  if (!checked.holdersChecked) {
    await guard.confirm({
      title: `Create the policy ${app.role}?`,
      text: 'Anyone who already has a policy of this name assigned gets the secret too. That could not be checked: it needs update and sudo on sys/access/dry-run/*.',
      action: 'Create',
      look: 'primary',
    })
    checked = await checkName(source, app) // the dialog may have been open for long
  }
  const { freeRole, freePolicy } = checked
  if (freePolicy) await write(`sys/policies/acl/${app.role}`, { policy: policy(source) }, freePolicy)
  await writeIn('auth/kubernetes', `auth/${app.mount}/`, `role/${app.role}`, roleFields(app), freeRole)
}
