import { Actor } from '../identity/Actor'
import type { AuditRecord } from './audit'

/** Names the client of a request. For a login, it names the user who signed in. */
export function Caller({ of: record }: { of: AuditRecord }) {
  const auth = record.auth ?? record.response?.auth
  if (!auth) return <span className="muted">Unauthenticated</span>
  return <Actor entityId={auth.entity_id} displayName={auth.display_name || 'token'} metadata={auth.metadata} />
}
