import type { QueryClient } from '@tanstack/react-query'
import { read, write, writeIn } from '../../../api/client'
import { foldCase } from '../../../api/names'
import { checkName, ifFree, NameTaken, reread } from '../../../api/records'
import { requireFactor } from './enforce'
import { changedGroups, checkGroups, setMember } from './membership'
import type { Login } from './person'
import { requireRights } from './rights'
import { runSteps } from './steps'
import { entityOf, readEntity, userpassMounts } from './users'

export interface NewPerson {
  /** As it was typed. The server folds its case. */
  name: string
  mount: string
  password: string
  groups: string[]
  policies: string[]
  needsFactor: boolean
}

/** What earlier submissions of the same form did. */
export interface Attempt {
  /** The name of an entity that may exist although its response was lost. */
  requestedName?: string
  entityId?: string
}

/** The alias precedes the user, and must have the name that userpass will report. Otherwise a login gets a new entity, without the second factor. */
async function findLogin({ name, mount }: NewPerson): Promise<Login | undefined> {
  const { data } = await read('sys/internal/ui/mounts')
  const found = userpassMounts(data).find((m) => m.mount_path === `auth/${mount}/`)
  return found && { ...found, name: foldCase(name) }
}

/** Returns a permit if no user, alias or entity has the name, except those of this attempt. */
async function checkFree(person: NewPerson, attempt: Attempt) {
  const { name, mount } = person
  const free = await ifFree(`auth/${mount}/users/${name}`)
  if (!free && attempt.entityId) throw new Error(`The user ${name} exists now. Open their page, and reset the password.`)
  if (!free) throw new NameTaken('user', name)

  const login = await findLogin(person)
  const owner = login && (await entityOf(login))
  if (owner && owner.id !== attempt.entityId) throw new NameTaken('login', name)

  const namesake = (await write('identity/lookup/entity', { name }))?.data
  if (namesake && namesake.id !== attempt.entityId) throw new NameTaken('entity', name)
  return free
}

async function recoverLostEntity(name: string, attempt: Attempt) {
  if (attempt.entityId || attempt.requestedName !== name) return

  const entity = (await write('identity/lookup/entity', { name }))?.data
  if (!entity) return
  const isBlank = [entity.aliases, entity.policies, entity.group_ids, Object.keys(entity.metadata ?? {})].every((list) => list.length === 0)
  if (isBlank) attempt.entityId = entity.id
}

/** Creates the user last, so that the password never works without the second factor. Returns the entity's ID. */
export async function addPerson(client: QueryClient, person: NewPerson, attempt: Attempt) {
  const { name, mount, password, groups, policies } = person
  checkName(name)
  await requireRights(client, [[`auth/${mount}/users/${name}`, 'read', 'create']])
  await checkGroups(client, groups)
  await recoverLostEntity(name, attempt)
  const free = await checkFree(person, attempt)
  const isMounted = !!(await findLogin(person))
  let id = attempt.entityId ?? ''

  async function createEntity() {
    if (id) return

    // This request would update an entity of the same name, so it sets nothing else.
    attempt.requestedName = name
    const created = await write('identity/entity', { name }, free)
    attempt.requestedName = undefined
    if (!created) throw new NameTaken('entity', name)

    id = created.data.id
    attempt.entityId = id
  }

  async function createAlias() {
    const login = await findLogin(person)
    if (!login) throw new Error(`${mount} is not a userpass auth method.`)
    await write('identity/entity-alias', { name: login.name, mount_accessor: login.mount_accessor, canonical_id: id }, await checkFree(person, attempt))
  }

  async function giveAccess() {
    const path = `identity/entity/id/${id}` as const
    await write(path, { policies }, (await reread(path)).checked)

    const joined = (await readEntity(id)).direct_group_ids
    for (const group of changedGroups(joined, groups)) await setMember(group, id, groups.includes(group))
  }

  const user = { password, token_max_ttl: '12h' } // the server's default would ask for the second factor only every 32 days
  await runSteps([
    !isMounted && ['enable userpass', () => write(`sys/auth/${mount}`, { type: 'userpass', config: { listing_visibility: 'unauth' } })],
    ['create the person', createEntity],
    ['link the login', createAlias],
    ['give access', giveAccess],
    person.needsFactor && ['require a second factor', () => requireFactor(client, id)],
    ['set the password', async () => writeIn('auth/userpass', `auth/${mount}/`, `users/${name}`, user, await checkFree(person, attempt))],
  ])
  return id
}
