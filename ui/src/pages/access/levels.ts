import { capital } from '../../kit/text'
import { conditionsOf } from './Conditions'
import type { ActionGrant } from './principals'

const conjunction = new Intl.ListFormat('en-GB')

/** "read, update and delete" */
export const listed = (items: string[]) => conjunction.format(items)

const permanent = ['destroy a version', 'delete all versions', 'delete permanently']

/** The word for what these grants allow on a secret. Viewer and Editor mean what they do in "Give access". */
export function levelOf(grants: ActionGrant[]): { level: string; extra?: string } {
  const actions = [...new Set(grants.map((grant) => grant.action))]
  const updates = grants.filter((grant) => grant.action === 'update')
  const reads = actions.includes('read')

  if (reads && actions.length === 1) return { level: 'Viewer' }
  if (updates.length === 0) return { level: 'Custom', extra: `Can ${listed(actions)}` }
  if (!reads) return { level: 'Write only', extra: `Can ${listed(actions)}` }
  if (updates.some((grant) => grant.rules.some((rule) => rule.policy === 'root'))) return { level: 'Administrator' }

  const beyondEditor = actions.filter((action) => permanent.includes(action))
  return { level: 'Editor', extra: beyondEditor.length > 0 ? `Can also ${listed(beyondEditor)}` : undefined }
}

/** What limits one action; '' if any grant allows it without conditions. */
function limitOf(grants: ActionGrant[], isToken: boolean) {
  const conditions = [...new Set(grants.map(conditionsOf))]
  if (!conditions.includes('')) return `only ${conditions.join(', or ')}`

  const needsSession = !isToken && grants.every((grant) => grant.kind === 'token')
  return needsSession ? 'through an open session' : ''
}

/** A sentence for each limit. It names the actions, unless it applies to all of them. */
export function limitsOf(grants: ActionGrant[], isToken: boolean) {
  const byAction = Map.groupBy(grants, (grant) => grant.action)
  const byLimit = Map.groupBy(byAction, ([, some]) => limitOf(some, isToken))

  return [...byLimit]
    .filter(([limit]) => limit)
    .map(([limit, actions]) => capital(byLimit.size === 1 ? limit : `${listed(actions.map(([action]) => action))}: ${limit}`))
}
