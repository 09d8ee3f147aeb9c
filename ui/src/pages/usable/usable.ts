import { useQuery } from '@tanstack/react-query'
import type { LinkProps } from '@tanstack/react-router'
import type { DiscoveryItem as Item, DiscoveryUsableItem as UsableItem } from '../../api/generated'
import { type Need, useMay } from '../../api/queries'
import { usable } from '../../api/usable'

export type { Item, UsableItem }

/** The usable items of one collection, such as "roles"; KV's collection is "". Undefined while they load, and empty if that fails. */
export function useUsable(mount: string, collection: string) {
  const { data, isPending } = useQuery(usable)
  return isPending ? undefined : (data?.items ?? []).filter((item) => item.mount === mount && item.collection === collection)
}

/** Whether the token may create a record with some name. Its rules may allow only certain names. */
export function useMayCreate(mount: string, collection: string, needs: Need = 'create') {
  const anyName = useMay(`${mount}${collection}/new`, needs)
  const items = useUsable(mount, collection)
  return anyName || (needs !== 'update' && !!items?.some((item) => item.actions.includes('create')))
}

/** The page of an item. For a pattern, it is the page that lists the matches or asks for a name. */
export function itemLink(item: Omit<Item, 'kind'> & Partial<UsableItem>): LinkProps {
  const { mount, collection, name, wildcard } = item
  if (item.type === 'system') {
    const isAcl = collection === 'policies/acl'
    if (wildcard || (isAcl && name === 'root')) return { to: '/policies', search: isAcl ? {} : { tab: 'passwords' } }
    return { to: isAcl ? '/policies/edit/$name' : '/policies/passwords/edit/$name', params: { name } }
  }
  if (mount === 'identity/') {
    const kind = collection.slice('oidc/'.length)
    return wildcard ? { to: '/oidc', search: { tab: kind } } : { to: '/oidc/$kind/edit/$name', params: { kind, name } }
  }
  if (mount.startsWith('auth/')) {
    const method = mount.slice('auth/'.length, -1)
    if (wildcard) return { to: '/auth/$mount', params: { mount: method }, search: { tab: collection } }
    return { to: '/auth/$mount/$of/edit/$name', params: { mount: method, of: collection, name } }
  }
  if (wildcard || item.kind === 'folder')
    return { to: '/secrets/$mount/list/$', params: { mount, _splat: collection ? '' : (item.literal ?? name).replace(/[^/]*$/, '') } }
  if (!collection && item.actions?.includes('read') === false) return { to: '/secrets/$mount/edit/$', params: { mount, _splat: name } }
  return { to: '/secrets/$mount/show/$', params: { mount, _splat: collection && item.type !== 'transit' ? `${collection}/${name}` : name } }
}
