import { queryOptions } from '@tanstack/react-query'
import { list, readIn } from '../../api/client'

export type { TransitKeyInfo as Key } from '../../api/generated'
export const keys = (mount: string) => queryOptions({ queryKey: ['transit', mount], queryFn: ({ signal }) => list(`${mount}keys`, { signal }) })
export const key = (mount: string, name: string) =>
  queryOptions({ queryKey: ['transit', mount, name], queryFn: async ({ signal }) => (await readIn('transit', mount, `keys/${name}`, { signal })).data })

export const toBase64 = (text: string) => btoa(Array.from(new TextEncoder().encode(text), (b) => String.fromCharCode(b)).join(''))
/** Decodes base64. The result is undefined if it is not UTF-8. */
export function fromBase64(code: string): string | undefined {
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(Uint8Array.from(atob(code), (c) => c.charCodeAt(0)))
  } catch {
    return undefined
  }
}
