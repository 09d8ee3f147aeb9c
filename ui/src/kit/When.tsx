import { now } from '../api/clock'
import { Badge } from '.'

const units: [Intl.RelativeTimeFormatUnit, number][] = [
  ['year', 31536e6],
  ['month', 2592e6],
  ['day', 864e5],
  ['hour', 36e5],
  ['minute', 6e4],
  ['second', 1e3],
]
const days = units.filter(([, s]) => s <= 864e5)
const relative = new Intl.RelativeTimeFormat('en', { numeric: 'auto' })
const exact = new Intl.DateTimeFormat('en', { dateStyle: 'medium', timeStyle: 'medium' })

/** A moment, as long ago or ahead; the exact time on demand. Takes what Date.parse does. */
export function When({ at }: { at: string | number }) {
  const time = typeof at === 'number' ? at : Date.parse(at)
  if (!Number.isFinite(time)) return <>—</>
  const by = time - now()
  const [unit, size] = units.find(([, s]) => Math.abs(by) >= s) ?? ['second', 1000]
  return (
    <time dateTime={new Date(time).toISOString()} title={exact.format(time)}>
      {relative.format(Math.trunc(by / size), unit)}
    </time>
  )
}

export const exactTime = (at: string) => exact.format(Date.parse(at))

/** A moment as it stands in a calendar. */
export const Moment = ({ at }: { at: string }) => <time dateTime={at}>{exactTime(at)}</time>

/** How far the end of what is good from `begin` until `end` is, in days: `at` and they are milliseconds since 1970. It warns when a tenth of that time or less is left. */
export function ending(begin: number, end: number, at: number): { text: string; kind?: 'warn' | 'bad' } {
  const [unit, size] = days.find(([, s]) => Math.abs(end - at) >= s) ?? ['second', 1000]
  const how = relative.format(Math.trunc((end - at) / size), unit)
  if (end <= at) return { text: `expired ${how}`, kind: 'bad' }
  return { text: `expires ${how}`, kind: end - at <= (end - begin) / 10 ? 'warn' : undefined }
}

/** The same of times as Date.parse takes them. */
export function Expires({ from, until }: { from: string; until: string }) {
  const { text, kind } = ending(Date.parse(from), Date.parse(until), now())
  return <Badge kind={kind}>{text}</Badge>
}
