import { random } from './random.testing'

const spaces = [' ', '  ', '\u00a0', '\u3000']
const dots = ['.', '..', '...']
const urlSyntax = ['%', '%20', '%2F', '%2e', '%25', '?', '#', '&', '+', '=', ';', '\\', '$', '$name', '{$}', '"', "'", '`', '<', '|']
const lookalikes = ['a', '\u0430', 'K', '\u212a', '\u00e9', 'e\u0301', 'İ', 'Σ', '\uff0f', '\u2024', '😀']
const invisibles = ['\u200b', '\u202e', '\ufeff', '\u3164', '\ufe0f', '\t', '\n', '\u007f']
const kinds = [['db'], spaces, dots, urlSyntax, lookalikes, invisibles]

/** Seeded names of one path segment, which URLs, shells or eyes tend to confuse. */
export function awkwardNames(seed: number, count: number) {
  const next = random(seed)
  const pick = <T>(from: T[]) => from[next(from.length)] as T

  const names = new Set(['db', 'db ', ' db', ' '])
  while (names.size < count) {
    const name = Array.from({ length: 1 + next(4) }, () => pick(pick(kinds))).join('')
    if (name !== '.' && name !== '..') names.add(name)
  }
  return [...names]
}
