import type { Mounts } from '../../../api/queries'
import { levels, policyText, specialPart } from '../../grant/policy'

/** What "Give access" granted with this policy. Undefined if somebody changed its text, or if it no longer fits the mount. */
export function grantOf(text: string, engines: Mounts['secret']) {
  const quoted = /^#.*? of "(.*)"\n/.exec(text)?.[1] ?? ''
  const path = quoted.replace(/\\(.)/g, '$1')
  const mount = Object.keys(engines).find((name) => path.startsWith(name))
  if (!mount) return undefined

  const target = { kv: { mount, v2: engines[mount]?.options?.version === '2' }, path: path.slice(mount.length) }
  if (specialPart(target)) return undefined

  const level = levels.find((candidate) => policyText(target, candidate) === text)
  return level && { level, path }
}
