import type { QueryClient } from '@tanstack/react-query'
import { named } from '../identity/identity'
import { hasPassword, mountName, withoutAlias } from '../identity/people/person'
import { allUsers } from '../identity/people/users'
import type { Grantee } from './grants'

/** People, including userpass users who never signed in, and then groups. */
export async function listGrantees(client: QueryClient): Promise<Grantee[]> {
  const [entities, groups, { users }] = await Promise.all([
    client.fetchQuery({ ...named('entity'), staleTime: 0 }),
    client.fetchQuery({ ...named('group'), staleTime: 0 }),
    client.fetchQuery(allUsers),
  ])

  const people = entities.map(({ id, name, label }): Grantee => ({ of: 'entity', id, name, label }))
  const aliases = entities.flatMap((entity) => entity.aliases ?? [])
  for (const user of withoutAlias(users, aliases).filter(hasPassword)) {
    people.push({ of: 'entity', id: `${user.mount_accessor}-${user.name}`, name: user.name, label: `${user.name} (${mountName(user)})`, user })
  }
  people.sort((a, b) => a.label.localeCompare(b.label))

  return [...people, ...groups.map(({ id, name, label }): Grantee => ({ of: 'group', id, name, label: `${label} (group)` }))]
}
