import { utf8Header } from '../../api/client'
import { session } from '../../api/session'
import { initialUrl } from '../../shell/initialUrl'

/** What the server says of an application's request: where the browser goes on to, or why it stays. */
export interface Outcome {
  location?: string
  error?: string
  error_description?: string
}

/** The provider that this page is of, and what the application asks of it. */
export function asked() {
  const query = new URLSearchParams(initialUrl.search)
  const provider = decodeURIComponent(initialUrl.pathname.match(/\/provider\/([^/]+)\/authorize$/)?.[1] ?? '')
  const namespace = query.get('namespace') ?? ''
  query.delete('namespace')
  return { provider, namespace, query, prompts: (query.get('prompt') ?? '').split(' ') }
}

/** Asks for a code, as whoever is signed in; as nobody, it only says whether the browser may go back to the application. */
export async function authorize(provider: string, namespace: string, query: URLSearchParams): Promise<Outcome> {
  const headers: Record<string, string> = { 'X-Vault-Request': 'true' }
  if (session.token()) headers['X-Vault-Token'] = session.token()
  if (namespace) headers['X-Vault-Namespace'] = utf8Header(namespace)
  const path = `/v1/identity/oidc/provider/${encodeURIComponent(provider)}/authorize?${query}`
  const answer = await fetch(path, { headers, cache: 'no-store', credentials: 'omit', redirect: 'error' })
  const body = (await answer.json()) as Outcome & { errors?: string[] }
  if (!body.errors) return body
  const text = body.errors.join('; ')
  return answer.status === 403 && text.includes('invalid token') ? { error: 'login_required' } : { error: `http_${answer.status}`, error_description: text }
}

/** Sends the browser back to the application. The server has compared the address with those that are registered. */
export function leave(to: string) {
  const { href, protocol } = new URL(to)
  if (protocol === 'javascript:' || protocol === 'data:') throw new Error('The server returned an invalid redirect URL.')
  location.replace(href)
}
