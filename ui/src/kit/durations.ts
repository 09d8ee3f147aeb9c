import { counted } from './text'

/** Months and years have no fixed length, so the largest unit is the day. */
const units = [
  ['day', 86400],
  ['hour', 3600],
  ['minute', 60],
  ['second', 1],
] as const

const unitSeconds: Record<string, number> = { s: 1, m: 60, h: 3600, d: 86400 }

/** Parses a duration such as 90, 30d or 1h30m0s. Returns undefined for any other string. */
export function secondsOf(text: string): number | undefined {
  const typed = text.trim()
  if (!/^(\d+|(\d+(\.\d+)?[smhd])+)$/.test(typed)) return undefined
  return [...typed.matchAll(/([\d.]+)([smhd]?)/g)].reduce((sum, [, n, unit]) => sum + Number(n) * (unitSeconds[unit || 's'] ?? 1), 0)
}

function split(total: number, into: readonly (typeof units)[number][]) {
  const parts = []
  let left = total
  for (const [unit, size] of into) {
    const count = unit === 'second' ? left : Math.floor(left / size)
    if (count > 0) parts.push({ count, unit })
    left -= count * size
  }
  return parts
}

/** Seconds or a duration string in words: "90 days", "1 hour 30 minutes". A setting shows all its units; an age or countdown may set `maxUnits`. */
export function seconds(value: number | string, maxUnits: number = units.length): string {
  const total = typeof value === 'number' ? value : secondsOf(value)
  if (total === undefined) return String(value)

  const parts = split(Math.max(total, 0), units).slice(0, maxUnits)
  return parts.map(({ count, unit }) => counted(count, unit)).join(' ') || '0 seconds'
}

/** The same duration for an input: 90d, 1h30m. A string is shortened only if it has Go's form, such as 2160h0m0s. */
export function duration(value: number | string): string {
  if (typeof value === 'string' && !/^(\d+h)?\d+m\d+s$/.test(value)) return value

  const total = typeof value === 'number' ? value : secondsOf(value)
  if (!total || total < 0 || !Number.isInteger(total)) return String(value)

  // Vault's plugins accept 2d and 36h, but not 1d12h.
  const isWholeDays = total % 86400 === 0
  return split(total, isWholeDays ? units : units.slice(1))
    .map(({ count, unit }) => count + unit.charAt(0))
    .join('')
}
