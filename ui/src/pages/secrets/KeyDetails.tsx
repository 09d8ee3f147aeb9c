import { useQuery } from '@tanstack/react-query'
import { allows, capabilities } from '../../api/queries'
import { Badge } from '../../kit'
import { When } from '../../kit/When'
import { Actor } from '../identity/Actor'
import { at, isDeleted, type Kv, metadata } from './kv'

/**
 * The current version of a secret in a list, with its date and author. It reads only metadata, which does not count as a use.
 * While the list scrolls, it is `paused` and sends no request.
 */
export function KeyDetails({ kv, path, paused }: { kv: Kv; path: string; paused: boolean }) {
  const apiPath = at.metadata(kv, path)
  const { data: granted } = useQuery({ ...capabilities([apiPath]), enabled: !paused })
  const mayRead = allows(granted?.[apiPath], 'read')
  const { data } = useQuery({ ...metadata(kv, path), enabled: mayRead && !paused, staleTime: 60_000, refetchOnWindowFocus: false, retry: false })
  const current = mayRead ? data?.versions[data.current_version] : undefined
  return (
    <div className="key-details">
      {current && (
        <>
          <span>
            v{data?.current_version} {current.destroyed ? <Badge kind="bad">destroyed</Badge> : isDeleted(current) && <Badge kind="warn">deleted</Badge>}
          </span>
          <span>
            <When at={current.created_time} />
          </span>
          <span>
            <span className="visually-hidden">{current.created_by && 'by '}</span>
            <Actor entityId={current.created_by?.entity_id} displayName={current.created_by?.actor} />
          </span>
        </>
      )}
    </div>
  )
}
