import { type QueryClient, queryOptions } from '@tanstack/react-query'
import { read, write } from '../../../api/client'
import { limited } from '../../../api/limit'
import { reread } from '../../../api/records'
import { requireRights } from './rights'

export const groupOf = (id: string) =>
  queryOptions({
    queryKey: ['identity', 'membership', id],
    queryFn: async ({ signal }) => (await limited(signal, () => read(`identity/group/id/${id}`, { signal }))).data,
  })

export const changedGroups = (before: string[], after: string[]) => [...before, ...after].filter((id) => before.includes(id) !== after.includes(id))

/** Throws unless the token can change the members of all these groups. */
export async function checkGroups(client: QueryClient, ids: string[]) {
  await requireRights(
    client,
    ids.map((id) => [`identity/group/id/${id}`, 'read', 'update']),
  )

  for (const id of ids) {
    const { data } = await read(`identity/group/id/${id}`)
    if (data.type === 'external') throw new Error(`${data.name} is an external group: its auth method provides the members.`)
  }
}

/** The API replaces all members and has no check-and-set, so this reads them just before it writes. */
export async function setMember(groupId: string, entityId: string, isMember: boolean) {
  const path = `identity/group/id/${groupId}` as const
  const { current, checked } = await reread(path)
  const others = ((current.member_entity_ids ?? []) as string[]).filter((id) => id !== entityId)
  await write(path, { member_entity_ids: isMember ? [...others, entityId] : others }, checked)
}
