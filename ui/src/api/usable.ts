import { queryOptions } from '@tanstack/react-query'
import { read } from './client'
import type { DiscoveryUsableItem } from './generated'

/** The folders, secrets, roles and keys that the token's own rules name. */
export const usable = queryOptions({
  queryKey: ['usable'],
  queryFn: async ({ signal }) => (await read('sys/internal/ui/usable', { signal })).data,
})

/** Whether an item may stand for the record at an API path. */
export function covers({ mount, collection, literal, wildcard }: DiscoveryUsableItem, path: string) {
  const start = `${mount}${collection}/${literal}`
  return wildcard ? path.startsWith(start) : path === start
}
