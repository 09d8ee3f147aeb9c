import type { SysTokenInfo } from '../../api/generated'
import { Actor } from '../identity/Actor'

/** Whose token it is. A token that somebody created also keeps the name that it was given. A known `owner` saves a request. */
export function TokenName({ token, owner }: { token: SysTokenInfo; owner?: string }) {
  const { entity_id, display_name, meta, path } = token
  const isCreatedByEntity = !!entity_id && path.startsWith('auth/token/')
  if (!isCreatedByEntity) return owner ?? <Actor entityId={entity_id} displayName={display_name || path} metadata={meta} />

  return (
    <>
      {owner ?? <Actor entityId={entity_id} />} <span className="muted">{display_name}</span>
    </>
  )
}
