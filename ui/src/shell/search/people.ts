import { useQuery } from '@tanstack/react-query'
import { foldForSearch } from '../../api/names'
import { allows, capabilities, type Mounts } from '../../api/queries'
import { type Named, named } from '../../pages/identity/identity'
import { isGenerated } from '../../pages/identity/labels'
import { hasPassword, isPerson, mountName, withoutAlias } from '../../pages/identity/people/person'
import { userpassMounts } from '../../pages/identity/people/users'
import type { Item } from '../../pages/usable/usable'
import { type Result, startsWord } from './match'

const entities = 'identity/entity/id'
const anyEntity = `${entities}/any`
const anyUser = ({ mount_path }: { mount_path: string }) => `${mount_path}users/any`
const namesOf = ({ name, aliases = [] }: Named) => [...(isGenerated(name) ? [] : [name]), ...aliases.map((alias) => alias.name)].map(foldForSearch)

/** Finds people, if the token may open their pages. The server's search knows only userpass users, so entities are matched here. */
export function usePeople(mounted: Mounts | undefined, enabled: boolean) {
  const methods = userpassMounts(mounted)
  const granted = useQuery({ ...capabilities([entities, anyEntity, ...methods.map(anyUser)]), enabled })
  const mayOpen = allows(granted.data?.[entities], 'list') && allows(granted.data?.[anyEntity], 'read')
  const listed = useQuery({ ...named('entity'), enabled: enabled && mayOpen })
  const people = (mayOpen ? (listed.data ?? []) : []).filter((entity) => isPerson(entity.aliases ?? []))

  const matching = (words: string[]) => people.filter((entity) => words.every((word) => startsWord(namesOf(entity).join(' '), word))).map(entityResult)
  const withName = (name: string) => people.filter((entity) => namesOf(entity).includes(foldForSearch(name))).map(entityResult)

  /** The person who signs in as a user that the server found. */
  function ownerOf({ mount, name }: Item): Result | undefined {
    const method = methods.find((m) => m.mount_path === mount)
    if (!method || !mayOpen || !listed.data) return undefined

    const login = { ...method, name }
    const owner = people.find((entity) => withoutAlias([login], entity.aliases ?? []).length === 0)
    if (owner) return entityResult(owner)

    if (!hasPassword(login) || !allows(granted.data?.[anyUser(method)], 'read')) return undefined
    return { text: `${name} (${mountName(login)})`, kind: 'person', link: { to: '/identity/user/$mount/$name', params: { mount: mountName(login), name } } }
  }

  return { matching, withName, ownerOf, isLoading: granted.isLoading || listed.isLoading, failed: mayOpen && listed.isError }
}

const entityResult = ({ id, label, aliases = [] }: Named & { label: string }): Result => ({
  text: label,
  kind: aliases.length > 0 ? 'person' : 'entity',
  link: { to: '/identity/entity/$id', params: { id } },
})
