/** A variation selector is invisible too, but belongs to the emoji before it. */
const space = /(?!\p{Variation_Selector})[\s\p{Default_Ignorable_Code_Point}]/u

export interface Padded {
  start: string
  core: string
  end: string
}

/** Splits off the space at either end of a value, which a reader would miss. The last line break of a file is not such space. */
export function splitPadding(value: string): Padded {
  let from = 0
  while (from < value.length && space.test(value.charAt(from))) from++

  let to = value.length
  while (to > from && space.test(value.charAt(to - 1))) to--

  const isFile = value.slice(from, to).includes('\n')
  if (isFile) to += /^\r?\n/.exec(value.slice(to))?.[0].length ?? 0

  return { start: value.slice(0, from), core: value.slice(from, to), end: value.slice(to) }
}

function kindOf(padding: string) {
  if (/[\r\n]/.test(padding)) return 'a line break'
  return padding.includes(' ') ? 'a space' : 'an invisible character'
}

/** Such as "ends with a line break". Returns undefined if the value has no padding. */
export function describePadding(value: unknown): string | undefined {
  if (typeof value !== 'string') return undefined

  const { start, end } = splitPadding(value)
  return [start && `starts with ${kindOf(start)}`, end && `ends with ${kindOf(end)}`].filter(Boolean).join(' and ') || undefined
}
