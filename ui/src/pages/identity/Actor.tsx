import { useQuery } from '@tanstack/react-query'
import { mounts } from '../../api/queries'
import { actorName, isNamedToken, type Login } from './actorName'
import { EntityName } from './EntityName'

/** The name of whoever is behind a token, an audit record or a KV version. It shows nothing if nothing is known. */
export function Actor({ entityId, ...login }: Login & { entityId?: string }) {
  const { data } = useQuery({ ...mounts, refetchOnMount: false, refetchOnWindowFocus: false })

  if (entityId && isNamedToken(login.displayName)) {
    return (
      <span>
        <EntityName id={entityId} /> <span className="muted">{login.displayName}</span>
      </span>
    )
  }
  return <EntityName id={entityId}>{actorName(login, data?.auth)}</EntityName>
}
