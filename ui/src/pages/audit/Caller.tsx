import { Actor } from '../identity/Actor'
import type { AuditRecord } from './audit'

/** Who sent a request. For a login, that is who signed in. */
export function Caller({ of: record }: { of: AuditRecord }) {
  const auth = record.auth ?? record.response?.auth
  if (!auth) return <span className="muted">Unauthenticated</span>
  return <Actor entityId={auth.entity_id} displayName={auth.display_name || 'token'} metadata={auth.metadata} />
}
