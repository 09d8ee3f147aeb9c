// Draws the same conclusions as vault kv uses. Both are tested with internal/cli/commands/kv/testdata/uses.json.
import type { ConsumerWorkload } from '../../api/generated'
import type { Consumer, CurrentVersion } from './consumers'

/** Whether something has the secret's current version, or gets it before it next needs it. */
interface Conclusion {
  status: 'current' | 'behind' | 'waiting' | 'unknown'
  message: string
}

type Row = Conclusion & { ref: string }

/** A workload, or the resource or target itself if there is something else to say. */
export interface Use extends Conclusion {
  cluster: string
  /** NAMESPACE/KIND/NAME */
  name: string
}

const unknown = (reason: string): Conclusion => ({ status: 'unknown', message: `unknown: ${reason}` })
const isSynced = ({ state }: Consumer) => state === 'Valid' || state === 'RestartFailed'

/** Names the reporter, unless it logged in from the resource's own namespace. */
export const attribution = (resource: Consumer) => (resource.authenticated ? '' : ` (reported by ${resource.reporter})`)

/** Whether the resource may have workloads that its report does not list. */
export const mayOmitWorkloads = ({ kind, target, incomplete }: Consumer) => kind !== 'VaultPushSecret' && (!target || !!incomplete)

export const hasManyClusters = (rows: { cluster: string }[]) => rows.some((row) => row.cluster !== rows[0]?.cluster)

/** The rows of all resources, in the server's order. */
export function usesOf(resources: Consumer[], current: CurrentVersion, now: number): Use[] {
  const uses = resources.flatMap((resource) =>
    describeResource(resource, current, now).map(({ ref, status, message }) => ({
      cluster: resource.cluster,
      name: `${resource.namespace}/${ref}`,
      status,
      message: message + attribution(resource),
    })),
  )
  return [...new Map(uses.map((use) => [JSON.stringify(use), use])).values()]
}

function describeResource(resource: Consumer, current: CurrentVersion, now: number): Row[] {
  const { kind, name, state, target, incomplete, workloads = [] } = resource
  if (kind === 'VaultPushSecret') return [{ ref: `${kind}/${name}`, status: 'current', message: 'writes this secret' }]

  if (!target) {
    const reason = isSynced(resource) ? 'its operator has reported no target' : `the sync fails with ${state}`
    return [{ ref: `${kind}/${name}`, ...unknown(reason) }]
  }

  const rows = workloads.map((workload) => ({ ref: `${workload.kind}/${workload.name}`, ...describeWorkload(resource, workload, current, now) }))
  if (incomplete) return [...rows, { ref: target, ...unknown(explainIncomplete(incomplete)) }]
  if (rows.length > 0) return rows

  const { status, message } = describeTarget(resource, current)
  return [{ ref: target, status, message: `${message}; no workload names it` }]
}

function explainIncomplete(reason: string) {
  if (reason === 'copies') return 'it has copies in other namespaces, whose workloads are not reported'
  if (reason === 'truncated') return 'it has more workloads than are listed'
  return "the operator cannot list its workloads; see the operator's log"
}

/** Says whether the Secret itself has the current version. */
function describeTarget(resource: Consumer, current: CurrentVersion): Conclusion {
  const { kind, name, state, target, path_version: version } = resource
  if (!isSynced(resource)) return unknown(`${kind} ${name} fails with ${state}`)

  const has = version ? `version ${version}` : 'the synced value'
  if (!current) return { status: 'current', message: has }
  if (current === 'unknown') return unknown(`it has ${has}, but the current version cannot be read`)
  if (!version) return unknown('the report has no version of this secret')
  if (version !== current.version) return { status: 'behind', message: `version ${version}: ${target} does not have version ${current.version}` }

  // A secret that was deleted and written again repeats its version numbers.
  if (Date.parse(resource.reported) < Date.parse(current.written)) return unknown('not reported since the last change')
  return { status: 'current', message: has }
}

function describeWorkload(resource: Consumer, workload: ConsumerWorkload, current: CurrentVersion, now: number): Conclusion {
  // A pod that is behind its Secret is behind, whatever the Secret has.
  const old = workload.version ? `version ${workload.version}` : 'an older version'
  const change = workload.since ? `the change ${describeDuration(now - Date.parse(workload.since))} ago` : 'the change'
  switch (workload.state) {
    case 'behind': {
      const advice = resource.state === 'RestartFailed' ? `; see the status of ${resource.kind} ${resource.name}` : ''
      return { status: 'behind', message: `${old}: not restarted since ${change}${advice}` }
    }
    case 'restarting':
      return { status: 'waiting', message: `${old}: restarting after ${change}` }
    case 'mounted':
      return unknown(`it mounts the file, and may not have read it since ${change}`)
    case 'unknown':
      return unknown(`it started before the operator wrote ${resource.target}`)
  }

  const target = describeTarget(resource, current)
  if (target.status !== 'current') return target

  switch (workload.state) {
    case 'current':
      return target
    case 'not_ready':
      return { status: 'waiting', message: `${target.message}, but not all of its pods are ready` }
    case 'pull':
      return { status: 'current', message: `gets ${target.message} at its next image pull` }
    case 'idle':
      return { status: 'current', message: `gets ${target.message} ${workload.kind === 'CronJob' ? 'at its next run' : 'when it starts'}` }
  }
  return unknown(`the operator reports ${workload.state || 'no state'}`)
}

const units = { days: 864e5, hours: 36e5, minutes: 6e4, seconds: 1e3 }

/** Uses the largest unit that gives at least 2, as timing.Describe does. */
function describeDuration(milliseconds: number) {
  for (const [unit, size] of Object.entries(units)) {
    if (milliseconds >= 2 * size) return `${Math.floor(milliseconds / size)} ${unit}`
  }
  return '1 second'
}
