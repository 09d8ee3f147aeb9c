import type { LinkProps } from '@tanstack/react-router'

export interface Result {
  text: string
  kind: string
  link: LinkProps
  keywords?: string
  /** The secret's key names that match. */
  keys?: string[]
}

/** With one letter changed, anything shorter would match most names. */
const minTypoLength = 4

/** The rest of `text` from the start of each of its words. */
const wordStarts = (text: string) => [...text.matchAll(/(?<!\p{L})./gu)].map((m) => text.slice(m.index))

export const startsWord = (text: string, typed: string) => wordStarts(text).some((rest) => rest.startsWith(typed))

/** Like startsWord, with one wrong, missing, extra or swapped letter. The server's rule is the same: spelling.MatchesWithTypo. */
export const matchesWithTypo = (text: string, typed: string) => typed.length >= minTypoLength && wordStarts(text).some((rest) => startsWithTypo(rest, typed))

function startsWithTypo(text: string, typed: string) {
  const at = typed.split('').findIndex((letter, i) => letter !== text[i])
  if (at < 0) return true
  const [want, got, rest] = [text.charAt(at), typed.charAt(at), typed.slice(at + 1)]
  return [want + rest, want + got + rest, rest, rest.charAt(0) + got + rest.slice(1)].some((corrected) => text.startsWith(corrected, at))
}
