import { parse, stringify } from '../../api/json'

/** How a value is represented in a textarea, which holds only strings and turns every line ending into LF. */
export type Encoding = 'plain' | 'crlf' | 'json'

export function encodeValue(value: unknown): { text: string; encoding: Encoding } {
  if (typeof value === 'string') {
    if (!value.includes('\r')) return { text: value, encoding: 'plain' }

    const lines = value.split('\r\n')
    const hasOtherEndings = lines.some((line) => /[\r\n]/.test(line))
    if (!hasOtherEndings) return { text: lines.join('\n'), encoding: 'crlf' }
  }

  return { text: stringify(value, 2), encoding: 'json' }
}

/** The inverse of encodeValue. Returns undefined for invalid JSON. */
export function decodeValue(text: string, encoding: Encoding): unknown {
  if (encoding === 'plain') return text
  if (encoding === 'crlf') return text.replaceAll('\n', '\r\n')

  try {
    return parse(text)
  } catch {
    return undefined
  }
}
