// Metadata as lines of key=value. A key or value that such a line would change is written as a JSON string.

const quoted = String.raw`"(?:[^"\\]|\\.)*"`
const pair = new RegExp(String.raw`^(${quoted}|[^=]+?)\s*=\s*(.*)$`, 's')

function unquote(text: string): string {
  if (!text.startsWith('"')) return text

  try {
    return JSON.parse(text)
  } catch {
    return text
  }
}

const isPlain = (text: string) => text === text.trim() && !/^"|[\r\n]/.test(text)

/** Throws for a line that is not key=value. */
export function pairs(text: string): Record<string, string> {
  const filled = text.split('\n').filter((line) => line.trim())
  return Object.fromEntries(
    filled.map((line) => {
      const [, key, value = ''] = pair.exec(line.trim()) ?? []
      if (key === undefined) throw new Error(`"${line.trim()}" is not key=value.`)
      return [unquote(key), unquote(value)]
    }),
  )
}

export function lines(metadata: Record<string, string> | null | undefined): string {
  const entries = Object.entries(metadata ?? {}).map(([key, value]) => {
    const isPlainKey = isPlain(key) && /^[^=]+$/.test(key)
    return `${isPlainKey ? key : JSON.stringify(key)}=${isPlain(value) ? value : JSON.stringify(value)}`
  })
  return entries.join('\n')
}

/** Metadata for a table's cell. */
export const inOneLine = (metadata: Record<string, string> | null | undefined) =>
  Object.entries(metadata ?? {})
    .map(([key, value]) => `${key}=${value}`)
    .join(', ')
