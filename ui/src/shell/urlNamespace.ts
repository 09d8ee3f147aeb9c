import { namespacePath } from '../api/namespace'
import { session } from '../api/session'

/** Starts in the namespace of the URL. */
export function enterUrlNamespace() {
  session.setNamespace(namespacePath(new URL(location.href).searchParams.get('namespace') ?? ''))
}

/** Keeps all values as strings. The router's own parser would turn the namespace 1e3 into 1000. */
export const parseSearch = (query: string) => Object.fromEntries(new URLSearchParams(query))

export function stringifySearch(search: Record<string, unknown>) {
  const query = new URLSearchParams(Object.entries(search).flatMap(([name, value]) => (value === undefined ? [] : [[name, String(value)]])))
  return query.size > 0 ? `?${query}` : ''
}
