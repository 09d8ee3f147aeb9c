import { markSaved } from './leaving'

/** Downloads text as a file. */
export function save(name: string, text: string, type = 'text/plain') {
  const url = URL.createObjectURL(new Blob([text], { type }))
  const a = document.createElement('a')
  a.href = url
  a.download = name
  a.click()
  markSaved(text)
  URL.revokeObjectURL(url)
}
