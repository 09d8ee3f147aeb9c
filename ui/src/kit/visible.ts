export const spaceMark = '␣'

/** A space at either end of a path segment, after another space, or before a sentence's last character. */
const hiddenSpace = / (?= *(?:\/|[.?]?$))|(?<=^|[/ ]) /
/** Controls, format characters, other kinds of spaces, and letters that have no glyph. */
const hiddenCharacter = /(?! )[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}\u2800]/u
const hidden = new RegExp(`(${hiddenSpace.source}|${hiddenCharacter.source})`, 'u')

/** Splits text so that the parts at odd indexes are the characters that a reader would miss. */
export const splitAtHidden = (text: string) => text.split(hidden)

export function markOf(character: string) {
  if (character === ' ') return spaceMark

  const code = character.codePointAt(0) ?? 0
  return `<U+${code.toString(16).toUpperCase().padStart(4, '0')}>`
}

/** Spells out invisible characters, as in "db␣" and "db<U+200B>". Use <Name> where markup is possible. */
export const visible = (text: string) =>
  splitAtHidden(text)
    .map((part, i) => (i % 2 === 0 ? part : markOf(part)))
    .join('')
