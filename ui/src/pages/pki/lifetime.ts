import type { Formed } from '../../api/answers'
import { now } from '../../api/clock'
import { isForbidden } from '../../api/errors'
import { secondsOf } from '../../kit/durations'

/** About 285 years. The server explains why it refuses much longer TTLs. */
const maxSeconds = 9e9

/**
 * Sends the request for a CA with not_after instead of ttl. An engine shortens a ttl to its max lease TTL, 32 days by default, but not
 * a CA's not_after. Raising that limit instead would also raise it for the engine's roles.
 */
export function withFullLifetime<T>(body: Formed, send: (body: Formed) => Promise<T>): Promise<T> {
  const { ttl = '', ...rest } = body as Formed & { ttl?: string; not_after?: string }
  const seconds = secondsOf(ttl)
  if (!seconds || seconds > maxSeconds || rest.not_after) return send(body)
  rest.not_after = new Date(now() + seconds * 1000).toISOString().replace(/\.\d+/, '')
  // A policy may allow only ttl. The server then warns if it shortens the lifetime.
  return send(rest).catch((e) => (isForbidden(e) ? send(body) : Promise.reject(e)))
}
