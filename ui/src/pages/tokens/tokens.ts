import type { SysTokenInfo } from '../../api/generated'

/** A page of names: `limit` after `after`. */
export const pageSize = 200

/** A token's own policies, and those of its entity and groups. */
export const policiesOf = (token: SysTokenInfo) => [...token.policies, ...(token.identity_policies ?? [])]
