import { namespacePath } from '../../api/namespace'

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
