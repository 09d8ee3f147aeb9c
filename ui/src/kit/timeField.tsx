import { seconds, secondsOf } from './durations'
import { isTimestamp, When } from './When'

const timeName = /(^|_)(time|at|date|rotation|expiration|expiry|expires|created|updated|started|finished|not_before|not_after)$/
const durationName = /(^|_)(ttl|period|window|duration|interval|timeout|lifetime|leeway|expiry|safety_buffer)$/

/** Formats a field of a generated view if it is a time or a duration. Otherwise it returns undefined. */
export function timeField(name: string, value: unknown) {
  if (typeof value !== 'string' && typeof value !== 'number') return undefined

  const text = String(value)
  if (timeName.test(name) && isTimestamp(text)) return <When at={text} />
  return durationName.test(name) && secondsOf(text) !== undefined ? seconds(text) : undefined
}
