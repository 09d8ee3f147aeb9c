import type { Answer, Engine, Formed, Known, Sent, Written } from './answers'
import { browserHeader, browserId } from './browserId'
import { hear } from './clock'
import { ApiError, isOutage, mayRefuseToken } from './errors'
import type { Envelope as Around, Keys } from './generated'
import { parse, stringify } from './json'
import type { Operation } from './operations'
import { reportTrouble, slowAfter } from './outage'
import type { Checked, Confirmed } from './permits'
import { session } from './session'

export type { Auth, WrapInfo } from './generated'
/** What the server answers, with what it wraps around it. The types of data are in ./generated. */
export type Envelope<T> = Around & { data: T }

interface Options {
  body?: unknown
  /** A body that is sent as it is, instead of JSON. */
  file?: Blob
  query?: Record<string, string | number | boolean | undefined>
  /** A token other than the session's; '' sends none. */
  token?: string
  /** Seconds: the answer comes wrapped, for that long. */
  wrapSeconds?: number
  /** Another namespace than the session's; '' is the root. */
  namespace?: string
  signal?: AbortSignal
  /** Milliseconds after which the request fails like a network error. */
  timeout?: number
  /** The request continues after a switch to another namespace. */
  uncancellable?: boolean
  /** The request continues after the tab is closed. */
  keepalive?: boolean
  /** Shows the server the browser's TLS certificate, if it asked for one and its owner chose one. Else no request does. */
  certificate?: boolean
  headers?: Record<string, string>
  /** Numbers that JavaScript would change come as Exact. */
  exact?: boolean
}

/** DELETE is missing on purpose: only `remove` and `unloadSnapshot` send it. */
type Method = 'GET' | 'POST' | 'PATCH'

/** Encodes each segment of a path and keeps its slashes: names of secrets may hold anything. */
export const encodePath = (path: string) => path.split('/').map(encodeURIComponent).join('/')

/** A browser sends each character of a header as one byte. */
export const utf8Header = (text: string) => String.fromCharCode(...new TextEncoder().encode(text))

async function send(method: string, path: string, options: Options): Promise<Response> {
  // The browser would resolve these segments, and so send the request to another record than the one that was named.
  if (/(^|\/)\.\.?(\/|$)/.test(path)) throw new ApiError(400, [`${path} is not a valid path: it contains “.” or “..”.`], path)
  const query = new URLSearchParams()
  for (const [name, value] of Object.entries(options.query ?? {})) if (value !== undefined) query.set(name, String(value))
  const headers: Record<string, string> = { 'X-Vault-Request': 'true', [browserHeader]: browserId(), ...options.headers }
  const token = options.token ?? session.token()
  if (token) headers['X-Vault-Token'] = token
  const namespace = options.namespace ?? session.namespace()
  if (/[\s\p{Cc}]/u.test(namespace)) throw new ApiError(400, [`${namespace} is not a valid namespace.`], path) // a header would not keep it
  if (namespace) headers['X-Vault-Namespace'] = utf8Header(namespace)
  if (options.wrapSeconds) headers['X-Vault-Wrap-TTL'] = `${options.wrapSeconds}s`
  if (options.body !== undefined) headers['Content-Type'] ??= method === 'PATCH' ? 'application/merge-patch+json' : 'application/json'
  const suffix = query.size > 0 ? `?${query}` : ''

  const signals = options.signal ? [options.signal] : []
  if (options.timeout) signals.push(AbortSignal.timeout(options.timeout))
  const slowTimer = setTimeout(reportTrouble, slowAfter)
  try {
    const response = await fetch(`/v1/${encodePath(path)}${suffix}`, {
      method,
      headers,
      body: options.file ?? (options.body === undefined ? undefined : stringify(options.body)),
      signal: AbortSignal.any(signals),
      keepalive: options.keepalive,
      cache: 'no-store',
      credentials: options.certificate ? 'same-origin' : 'omit',
      redirect: 'error', // there are no cookies
    })
    if (response.ok) hear(response.headers.get('Date')) // an error may have a proxy's time
    return response
  } catch (e) {
    if (options.signal?.aborted) throw e
    reportTrouble()
    throw new ApiError(0, [], path)
  } finally {
    clearTimeout(slowTimer)
  }
}

/** A proxy's own page counts as a bad gateway, so that no caller takes it for "denied" or "not found". */
const proxyError = (status: number, path: string) => new ApiError(502, [`A proxy responded in place of the server, with HTTP ${status}.`], path)

async function fail(response: Response, path: string): Promise<ApiError> {
  const text = await response.text().catch(() => '')
  try {
    const body = JSON.parse(text) as { errors?: string[]; data?: unknown }
    const error = new ApiError(response.status, body.errors ?? [], path, body.data)
    const outage = response.headers.get('X-Strongroom-Outage')
    if (outage) error.outage = JSON.parse(outage)
    return error
  } catch {
    const isPage = !response.headers.get('Content-Type')?.startsWith('application/')
    if (isPage && [400, 401, 403, 404].includes(response.status)) return proxyError(response.status, path)
    return new ApiError(response.status, text && !text.startsWith('<') ? [text] : [], path)
  }
}

/**
 * Asks the API for `path`, which is below /v1/. When the session's token turns out to be gone, it waits until the reader has
 * signed in again, over the page, and asks once more: what a page was doing goes on. Throws ApiError.
 */
export const request = async <T = unknown>(method: Method, path: string, options: Options = {}) => decode<T>(await raw(method, path, options), path, options)

/** The same, for responses that are not JSON. */
export const raw = (method: Method, path: string, options: Options = {}) => sendSignedIn(method, path, options)

async function decode<T>(response: Response, path: string, { exact, signal }: Options): Promise<T> {
  if (response.status === 204) return null as T

  try {
    return (exact ? parse(await response.text()) : await response.json()) as T
  } catch (e) {
    if (signal?.aborted) throw e
    reportTrouble()
    if (response.headers.get('Content-Type')?.startsWith('text/html')) throw proxyError(response.status, path)
    throw e instanceof SyntaxError ? e : new ApiError(0, [], path)
  }
}

/** Undefined for a request to a snapshot: it needs recover, which explain-self cannot check. */
function operationOf(method: Method | 'DELETE', { query }: Options): Operation | undefined {
  if (query?.read_snapshot_id || query?.recover_snapshot_id) return undefined
  if (query?.list) return 'list'
  if (query?.scan) return 'scan'
  return ({ GET: 'read', POST: 'update', PATCH: 'patch', DELETE: 'delete' } as const)[method]
}

async function sendSignedIn(method: Method | 'DELETE', path: string, given: Options): Promise<Response> {
  const endsWithNamespace = given.token === undefined && !given.uncancellable
  const signals = [given.signal, endsWithNamespace ? session.signal() : undefined].filter((s) => s !== undefined)
  const options = { ...given, signal: AbortSignal.any(signals) }
  for (;;) {
    const used = options.token ?? session.token()
    const response = await send(method, path, options)
    if (response.ok) return response
    const error = await fail(response, path)
    if (isOutage(error) || mayRefuseToken(error)) reportTrouble()
    if (used && options.token === undefined && (options.namespace ?? session.namespace()) === session.namespace())
      error.operation = operationOf(method, options)
    if (!error.tokenGone || options.token !== undefined || !used) throw error
    await session.replaced(used)
  }
}

/** Reads what is at a path that is the same on every server. It is of the type that the server's document says of that path. */
export const read = <P extends string>(path: P, ...[options]: Known<P, Options>) => request<Answer<P>>('GET', path, options)
/** The same below `mount`, where an engine or auth method of a type is, such as 'pki' or 'auth/approle'. */
export const readIn = <E extends Engine, P extends string>(_: E, mount: string, path: P, ...[options]: Known<`${E}/${P}`, Options>) =>
  request<Answer<`${E}/${P}`>>('GET', mount + path, options)
/** Fields of what the page knows no more of than the server says in its description: those of a form. */
export const readFields = (path: string, options?: Options) => request<Envelope<Record<string, unknown>>>('GET', path, options)

interface Write {
  <P extends string>(path: P, ...[body, options]: Sent<P, Options>): Promise<Written<P>>
  /** A login: at which method, and what that takes, is known only while the page runs. */
  <T = unknown>(path: string, body: Record<string, unknown>, options: Options & { token: '' }): Promise<Envelope<T>>
}
/** Writes to a path that is the same on every server. What it takes and answers is of the types that the server's document says of that path. */
export const write: Write = (path: string, body: unknown = {}, options?: Options) => request<never>('POST', path, { ...options, body })
/** The same below `mount`, as readIn. */
export const writeIn = <E extends Engine, P extends string>(_: E, mount: string, path: P, ...[body = {}, options]: Sent<`${E}/${P}`, Options>) =>
  request<Written<`${E}/${P}`>>('POST', mount + path, { ...options, body })
/** Writes a form that was built from the OpenAPI document, to a path that is known only at run time. */
export const writeFields = (path: string, body: Formed, _: Checked | Confirmed) => request<Envelope<unknown> | null>('POST', path, { body })
/** Changes only the fields in `body`, for a token that may patch. */
export const patchFields = (path: string, body: Formed) => request<Envelope<unknown> | null>('PATCH', path, { body })
/** Sends a POST to such a path that stores no record, such as signing a key. */
export const perform = (path: string, body: Formed) => request<Envelope<unknown> | null>('POST', path, { body })
/** Uploads a file that replaces data. */
export const writeFile = (path: string, file: Blob, _: Confirmed) => raw('POST', path, { file, headers: { 'Content-Type': 'application/octet-stream' } })
export const remove = async (path: string, _: Confirmed, options: Options = {}) =>
  decode<Envelope<unknown> | null>(await sendSignedIn('DELETE', path, options), path, options)
/** Needs no permit, because it deletes no data. Use it only for a snapshot that this tab loaded. */
export const unloadSnapshot = (id: string, options: Options) => sendSignedIn('DELETE', `sys/storage/raft/snapshot-load/${id}`, options)

/** The names at a path; none is an empty list, not an error. */
export async function list(path: string, options?: Options): Promise<string[]> {
  try {
    const answer = await request<Envelope<Keys>>('GET', path.replace(/\/+$/, ''), { ...options, query: { ...options?.query, list: true } })
    return answer.data.keys ?? []
  } catch (e) {
    if (e instanceof ApiError && e.status === 404) return []
    throw e
  }
}
