import { useQueries, useQuery } from '@tanstack/react-query'
import { foldCase } from '../../../api/names'
import { allows, capabilities } from '../../../api/queries'
import { groupOf } from './membership'
import { hasPassword, mountName, type Person, userPath } from './person'
import { userOf } from './users'

/** Each policy of the person, with its sources. */
export function usePolicies({ entity, logins }: Person) {
  const passwordLogins = logins.filter(hasPassword)
  const groupIds = entity?.group_ids ?? []
  const groupPath = (id: string) => `identity/group/id/${id}`

  const paths = [...passwordLogins.map(userPath), ...groupIds.map(groupPath)]
  const granted = useQuery({ ...capabilities(paths), enabled: paths.length > 0 })
  const mayRead = (path: string) => allows(granted.data?.[path], 'read')
  const users = useQueries({ queries: passwordLogins.map((login) => ({ ...userOf(login), enabled: mayRead(userPath(login)) })) })
  const groups = useQueries({ queries: groupIds.map((id) => ({ ...groupOf(id), enabled: mayRead(groupPath(id)) })) })

  const sources = new Map<string, string[]>()
  function add(policies: string[], source: string) {
    for (const policy of new Set(policies.map(foldCase))) sources.set(policy, [...(sources.get(policy) ?? []), source])
  }

  add(entity?.policies ?? [], 'Given directly')
  for (const { data } of groups) {
    if (data) add(data.policies ?? [], `Group ${data.name}`)
  }
  for (const [i, login] of passwordLogins.entries()) {
    const user = users[i]?.data
    if (user) add([...(user.token_policies ?? []), ...(user.token_no_default_policy ? [] : ['default'])], `Login at ${mountName(login)}`)
  }

  // Cached data may predate the person, so it is not shown while it is being replaced.
  const queries = [...users, ...groups]
  const isPending = granted.isLoading || queries.some((query) => query.isFetching && !query.isFetchedAfterMount)
  return { rows: [...sources], isPending, isIncomplete: queries.some((query) => !query.isSuccess) }
}
