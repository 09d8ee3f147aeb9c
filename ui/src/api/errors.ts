import type { Operation } from './operations'

/** The header X-Strongroom-Outage. */
export type Outage = { reason: string; faults?: { message: string }[] }

/** The server refused, or could not be asked: `status` is HTTP's, 0 when no answer came. */
export class ApiError extends Error {
  /** Set if the request used the session's token and namespace, so that explain-self can explain a denial. */
  operation?: Operation
  /** Set if the server refuses every request. */
  outage?: Outage

  constructor(
    readonly status: number,
    readonly texts: string[],
    readonly path: string,
    readonly data?: unknown,
  ) {
    super(texts.join('; ') || `HTTP ${status}`)
  }
  /** Whether the token is known to be no longer good, other than a token that may not do this. */
  get tokenGone() {
    return this.status === 403 && this.message.includes('invalid token')
  }
  get conflict() {
    return this.status === 400 && this.message.includes('check-and-set parameter did not match')
  }
}

/** Is this the answer that there is nothing? */
export const isMissing = (e: unknown) => e instanceof ApiError && e.status === 404
export const isForbidden = (e: unknown) => e instanceof ApiError && e.status === 403

/** Whether the server could not serve a request now, which says nothing about the token or the data. */
export function isOutage(e: unknown) {
  if (!(e instanceof ApiError)) return false
  return e.status >= 500 || [0, 408, 412, 429].includes(e.status)
}

/** Whether the server itself rejected a request. Unlike a proxy, it always gives a reason. */
export const isRefusal = (e: unknown) => e instanceof ApiError && [400, 403, 404].includes(e.status) && e.texts.length > 0

const tokenRefusals = [
  /^permission denied$/, // outside the token's bound CIDRs; a policy's denial has another text
  /the token's entity/,
  /the namespace (does not exist|".*" is being deleted)/,
]

/** Whether the server may have refused the token itself. Only a lookup of the token can tell. */
export const mayRefuseToken = (e: ApiError) => tokenRefusals.some((pattern) => pattern.test(e.message))

// Servers list several errors as "2 errors occurred:\n\t* a\n\t* b\n\n".
function plain(text: string) {
  const items = [...text.matchAll(/^\s*\* (.*)$/gm)].map((m) => m[1])
  return items.length > 0 ? items.join('; ') : text.trim()
}

/** What happened, in the reader's words, and what to do next. */
export function explain(error: unknown): { what: string; next?: string } {
  if (!(error instanceof ApiError)) return { what: error instanceof Error ? error.message : String(error) }
  const text = error.texts.map(plain).filter(Boolean).join('; ')
  switch (error.status) {
    case 0:
      return {
        what: 'The server did not respond.',
        next: 'Check that the server is running and that you can reach it, then try again. If you use a port-forward, it may have stopped.',
      }
    case 403:
      return {
        what: `Permission denied${error.path ? ` (${error.path})` : ''}.`,
        next: 'Ask an administrator to grant access in a policy, or sign in with another token.',
      }
    case 404:
      return { what: text || `There is nothing at ${error.path}.`, next: text ? undefined : 'It may have been deleted. Go back and reload the list.' }
    case 413:
      return { what: text || 'The request is too large for the server.' }
    case 429:
      return { what: text || 'Too many requests.', next: 'Wait a moment, then try again.' }
    case 503:
      return {
        what: text || 'The server is unavailable.',
        next: 'The server may be sealed, or the cluster may be electing a new active node. Try again in a few seconds.',
      }
    default:
      return {
        what: text || `The server returned HTTP ${error.status}.`,
        next: error.status >= 500 ? 'Try again. If the error persists, check the server log.' : undefined,
      }
  }
}
