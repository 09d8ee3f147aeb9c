import { namespacePath, prefixFrom } from '../../api/namespace'
import type { AuditRecord } from './audit'

/** The user or role that the caller logged in with. The metadata of a token from auth/token/ is its creator's choice, and proves nothing. */
function loginOf({ auth }: AuditRecord) {
  if (/^token(-|$)/.test(auth?.display_name ?? '')) return undefined

  const { role, role_name, cert_name, username } = auth?.metadata ?? {}
  return role ?? role_name ?? cert_name ?? username
}

/** The parameters of "Check access" that explain a record, if a policy denied it. `current` is the namespace of the page. */
export function explanationOf(record: AuditRecord, current: string) {
  const { auth, request } = record
  if (auth?.policy_results?.allowed !== false) return undefined

  // A user or role is found only in its own namespace. A caller from outside belongs to an ancestor, which is probably the page's.
  const requested = namespacePath(request.namespace?.path)
  const namespace = request.caller_origin === 'outside' ? current : requested
  const query = { namespace: namespace || undefined, path: prefixFrom(namespace, requested) + request.path, capability: request.operation }

  const isAccessorReadable = !!auth.accessor && !auth.accessor.startsWith('hmac-')
  if (isAccessorReadable) return { ...query, for: 'accessor', name: auth.accessor }

  const login = loginOf(record)
  return { ...query, for: login ? 'role' : 'accessor', name: login }
}
