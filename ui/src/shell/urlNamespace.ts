import { namespacePath } from '../api/namespace'
import { session } from '../api/session'

/** Earlier releases kept the namespace here, and not in the URL. */
const legacyKey = 'strongroom.namespace'

/** Starts in the namespace of the URL. A tab that is reloaded after an upgrade stays in its namespace. */
export function enterUrlNamespace() {
  const url = new URL(location.href)
  const legacy = sessionStorage.getItem(legacyKey)
  sessionStorage.removeItem(legacyKey)
  if (legacy && !url.searchParams.has('namespace') && !url.pathname.startsWith('/ui/vault/')) {
    url.searchParams.set('namespace', legacy)
    history.replaceState(history.state, '', url)
  }
  session.setNamespace(namespacePath(url.searchParams.get('namespace') ?? ''))
}

/** Keeps all values as strings. The router's own parser would turn the namespace 1e3 into 1000. */
export const parseSearch = (query: string) => Object.fromEntries(new URLSearchParams(query))

export function stringifySearch(search: Record<string, unknown>) {
  const query = new URLSearchParams(Object.entries(search).flatMap(([name, value]) => (value === undefined ? [] : [[name, String(value)]])))
  return query.size > 0 ? `?${query}` : ''
}
