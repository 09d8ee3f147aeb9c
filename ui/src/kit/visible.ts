export const spaceMark = '␣'

/** In a sentence, a space beside a slash is ordinary: "secret/ enabled." */
export type TextKind = 'name' | 'sentence'

const hiddenSpace: Record<TextKind, RegExp> = {
  // At either end of a path segment, after another space, or before a last full stop or question mark.
  name: / (?= *(?:\/|[.?]?$))|(?<=^|[/ ]) /,
  sentence: / (?= *[.?]?$)|(?<=^| ) /,
}
/** Controls, format characters, other kinds of spaces, and letters that have no glyph. */
const hiddenCharacter = /(?! )[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}\u2800]/u
const patternOf = (kind: TextKind) => new RegExp(`(${hiddenSpace[kind].source}|${hiddenCharacter.source})`, 'u')
const hidden = { name: patternOf('name'), sentence: patternOf('sentence') }

/** Splits text so that the parts at odd indexes are the characters that a reader would miss. */
export const splitAtHidden = (text: string, kind: TextKind) => text.split(hidden[kind])

export function markOf(character: string) {
  if (character === ' ') return spaceMark

  const code = character.codePointAt(0) ?? 0
  return `<U+${code.toString(16).toUpperCase().padStart(4, '0')}>`
}

/** Spells out invisible characters, as in "db␣" and "db<U+200B>". Use <Name> where markup is possible. */
export const visible = (text: string, kind: TextKind = 'name') =>
  splitAtHidden(text, kind)
    .map((part, i) => (i % 2 === 0 ? part : markOf(part)))
    .join('')
