import { namespacePath } from '../../api/namespace'
import type { Data } from './data'

/** The token is in the fragment, which a browser sends to no server. */
export const shareLink = (address: string, token: string, namespace: string) =>
  `${address}/ui/unwrap${namespace && `?${new URLSearchParams({ namespace })}`}#${token}`

/** Reads a pasted link, or only its token. Returns undefined if the text is neither. */
export function parseShareLink(text: string): { token: string; namespace?: string } | undefined {
  const url = URL.parse(text.trim())
  const token = url ? url.hash.slice(1) : text.trim().replace(/^#/, '')
  if (!/^[!-~]+$/.test(token)) return undefined // a header could not carry it

  return url ? { token, namespace: namespacePath(url.searchParams.get('namespace') ?? '') } : { token }
}

/** The values in an unwrapped response. A KV 1 secret can have the keys data and metadata too, so only KV 2's exact shape is unpacked. */
export function sharedValues(response: Data): Data {
  const { data, metadata, ...others } = response
  const isObject = (value: unknown): value is Data => typeof value === 'object' && value !== null
  if (!isObject(data) || !isObject(metadata) || Object.keys(others).length > 0) return response

  const isVersion = ['version', 'created_time', 'deletion_time', 'destroyed'].every((field) => field in metadata)
  return isVersion ? data : response
}
