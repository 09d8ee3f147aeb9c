import { foldCase } from '../api/names'

const trimmed = (names: string[]) => [...new Set(names.map((name) => name.trim()).filter(Boolean))]

/** The names in a field's value, which has one on each line. */
export const namesOf = (value: string) => trimmed(value.split('\n'))

/** The names in typed or pasted text. A space does not separate them, because a name may contain one. */
export function typedNames(text: string, existing: string[]): string[] {
  const lines = namesOf(foldCase(text))
  return trimmed(lines.flatMap((line) => (existing.includes(line) ? line : line.split(','))))
}

/** The names that are not chosen yet. The server ignores case. */
export function notChosen(names: string[], chosen: string[]): string[] {
  const taken = new Set(chosen.map(foldCase))
  return names.filter((name) => !taken.has(name))
}

/** The policies that contain `text`, beginning with those that start with it. Root is never suggested. */
export function suggest(existing: string[], chosen: string[], text: string): string[] {
  const typed = foldCase(text.trim())
  const matches = notChosen(existing, [...chosen, 'root']).filter((name) => name.includes(typed))
  return matches.sort((a, b) => Number(b.startsWith(typed)) - Number(a.startsWith(typed)))
}
