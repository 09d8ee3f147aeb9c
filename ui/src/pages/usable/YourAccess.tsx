import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { isForbidden } from '../../api/errors'
import { mounts } from '../../api/queries'
import { usable } from '../../api/usable'
import { Badge, Button } from '../../kit'
import { Card, Loaded } from '../../kit/parts'
import { UsableList } from './UsableList'
import type { UsableItem } from './usable'

/** Items of one mount that show before "Show all". */
const preview = 9

/** Lists the items in the token's policies, by mount. */
export function YourAccess() {
  const found = useQuery(usable)
  if (isForbidden(found.error)) return null
  return (
    <Card title="What you can use">
      <Loaded of={found}>
        {({ items, truncated }) => (
          <div className="usable-mounts">
            {items.length === 0 && (
              <p className="muted">Your policies do not grant access to any secrets, roles or keys in this namespace. An administrator can grant access.</p>
            )}
            {[...new Set(items.map((item) => item.mount))]
              .sort((a, b) => Number(isAdministrative(a)) - Number(isAdministrative(b)))
              .map((mount) => (
                <MountItems key={mount} mount={mount} items={items.filter((item) => item.mount === mount)} />
              ))}
            {truncated && <p className="muted">This list shows only part of what your policies let you access. Use the search to find the other items.</p>}
          </div>
        )}
      </Loaded>
    </Card>
  )
}

const isAdministrative = (mount: string) => /^(auth|sys|identity)\//.test(mount)

function MountItems({ mount, items }: { mount: string; items: UsableItem[] }) {
  const [all, showAll] = useState(false)
  const description = useQuery(mounts).data?.secret[mount]?.description
  return (
    <div className={items.length > 1 ? 'stack-s several' : 'stack-s'} role="group" aria-label={mount}>
      <div className="row">
        <h3 className="break">{mount}</h3>
        {mount !== `${items[0]?.type}/` && <Badge>{items[0]?.type}</Badge>}
        {!isAdministrative(mount) && <span className="small muted break">{description}</span>}
      </div>
      <UsableList items={all ? items : items.slice(0, preview)} />
      {!all && items.length > preview && (
        <div>
          <Button small onPress={() => showAll(true)}>
            Show all {items.length}
          </Button>
        </div>
      )}
    </div>
  )
}
