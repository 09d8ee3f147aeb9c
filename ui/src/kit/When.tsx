import { now } from '../api/clock'
import { Badge } from '.'

const units: [Intl.RelativeTimeFormatUnit, number][] = [
  ['day', 864e5],
  ['hour', 36e5],
  ['minute', 6e4],
  ['second', 1e3],
]
const relative = new Intl.RelativeTimeFormat('en', { numeric: 'auto' })
const localDate = new Intl.DateTimeFormat('en', { dateStyle: 'medium' })
const utcDate = new Intl.DateTimeFormat('en', { dateStyle: 'medium', timeZone: 'UTC' })
const clock = new Intl.DateTimeFormat('en', { timeStyle: 'medium', hourCycle: 'h23' })

const timestamp = /\d{4}-\d\d-\d\d(?:T\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d))?/.source
const wholeTimestamp = new RegExp(`^${timestamp}$`)
const quoted = /"(?:[^"\\]|\\.)*"/.source
/** A date inside a path, a file name or quotes is part of that name, and is not captured. */
const timestampInSentence = new RegExp(`${quoted}|(?<=^|\\b(?:at|on|since|until|before|after) )(${timestamp})(?=[.,:;)]*(?: |$))`, 'g')

const isDay = (at: string | number) => /^\d{4}-\d\d-\d\d$/.test(String(at))
export const isTimestamp = (text: string) => wholeTimestamp.test(text) && !isDay(text)

const goZeroTime = Date.parse('0001-01-01T00:00:00Z')

/** Milliseconds since 1970. Returns undefined for an invalid time, and for Go's zero time. */
function parseTime(at: string | number) {
  const date = new Date(at)
  if (isDay(at) && date.getUTCDate() !== Number(String(at).slice(-2))) return undefined // Date turns February 30 into March 2

  return date.getTime() > goZeroTime ? date.getTime() : undefined
}

/** The local time of day, such as 16:05:09. */
export const timeOfDay = (time: number) => clock.format(time)

function dateAndTime(at: string | number) {
  const time = parseTime(at)
  if (time === undefined) return ['—']
  return isDay(at) ? [utcDate.format(time), ' (UTC)'] : [localDate.format(time), `, ${timeOfDay(time)}`]
}

/** The text of `When`, for labels and titles. */
export const exactTime = (at: string | number) => dateAndTime(at).join('')

function distance(milliseconds: number) {
  const [unit, size] = units.find(([, size]) => Math.abs(milliseconds) >= size) ?? ['second', 1000]
  return relative.format(Math.trunc(milliseconds / size), unit)
}

/**
 * A time in the browser's zone, such as "Jan 2, 2027, 16:05:09". It is exact without a hover, and stays true while a page is open.
 * `at` is milliseconds since 1970, an RFC 3339 time, or a day in UTC.
 */
export function When({ at }: { at: string | number }) {
  const time = parseTime(at)
  if (time === undefined) return <>—</>

  const [date, rest] = dateAndTime(at)
  const utc = isDay(at) ? String(at) : new Date(time).toISOString()
  return (
    <time dateTime={utc} title={isDay(at) ? undefined : `${distance(time - now())} (${utc})`}>
      <span className="nowrap">{date}</span>
      <span className="time-of-day">{rest}</span>
    </time>
  )
}

/** A message from the server, with its times in the format of `When`. */
export const withTimes = (message: string) => message.replace(timestampInSentence, (match, at = '') => (parseTime(at) === undefined ? match : exactTime(at)))

/** How far the end of what is good from `begin` until `end` is, in days: `at` and they are milliseconds since 1970. It warns when a tenth of that time or less is left. */
export function ending(begin: number, end: number, at: number): { text: string; kind?: 'warn' | 'bad' } {
  const how = distance(end - at)
  if (end <= at) return { text: `expired ${how}`, kind: 'bad' }
  return { text: `expires ${how}`, kind: end - at <= (end - begin) / 10 ? 'warn' : undefined }
}

/** The same of times as Date.parse takes them. */
export function Expires({ from, until }: { from: string; until: string }) {
  const { text, kind } = ending(Date.parse(from), Date.parse(until), now())
  return <Badge kind={kind}>{text}</Badge>
}
