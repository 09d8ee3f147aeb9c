import type { Grant, Holder } from '../../api/generated'
import { foldCase } from '../../api/names'
import type { Named } from '../identity/identity'
import { isHumanMethod, isPerson } from '../identity/people/person'
import { isApplicationMethod, isLoginToken, type Kind, kindOf, type Methods, methodOf, namespaceOf, userMount } from './holders'

// A report lists one person as a user, an entity and several tokens. This merges them, and drops nobody.

/** A grant from the report about `action`, such as "read". */
export type ActionGrant = Grant & { action: string }

/** A person, an application, or another holder that cannot be attributed to one. */
export interface Principal {
  id: string
  kind: Kind
  /** The holder that names it. */
  holder: Holder
  /** The text to sort and filter by. */
  label: string
  grants: ActionGrant[]
}

/** What is known besides the reports. The less that is, the fewer rows are merged. */
export interface Directory {
  /** Auth methods by namespace. */
  methods: Record<string, Methods>
  /** The entities and groups are those of this namespace. */
  namespace: string
  entities: (Named & { label: string })[]
  /** The API paths of the groups whose members are all stored, so that the reports list each of them. */
  internalGroups: string[]
}

const key = (holder: Holder, ...parts: (string | undefined)[]) => JSON.stringify([namespaceOf(holder), ...parts])

/** Tokens with the same name but different policies have different accessors. A role has a grant for each condition. */
export const holderId = (holder: Holder) => key(holder, holder.kind, holder.path, holder.entity, holder.accessor)

const kindOrder: Kind[] = ['person', 'application', 'group', 'role', 'entity', 'token']

/** Whether a Kubernetes role admits the service account that a token is named after. */
function admits(role: Holder, token: Holder, mount: string) {
  const patterns = (role.subjects ?? []).map((subject) => `${mount}/${subject}`.replaceAll('/', '-').split('*').map(escapeRegExp).join('.*'))
  return patterns.some((pattern) => new RegExp(`^${pattern}$`).test(token.name))
}

const escapeRegExp = (text: string) => text.replace(/[^\w-]/g, '\\$&')

function haveSameRules(a: ActionGrant, b: ActionGrant) {
  const summary = ({ action, rules, restrictions }: ActionGrant) => JSON.stringify([action, rules, restrictions])
  return summary(a) === summary(b)
}

/** Returns the principals, and the grants of the policies and groups that they get their access from. */
export function principalsOf(grants: ActionGrant[], directory: Directory) {
  const methodsOf = (holder: Holder) => directory.methods[namespaceOf(holder)] ?? {}
  const isLocal = (holder: Holder) => namespaceOf(holder) === directory.namespace
  const entitiesByName = new Map(directory.entities.map((entity) => [entity.name, entity]))
  const listedEntity = (holder: Holder, name: string) => (isLocal(holder) ? entitiesByName.get(name) : undefined)
  const namesByLogin = new Map(directory.entities.flatMap(({ name, aliases = [] }) => aliases.map((a) => [a.mount_path + foldCase(a.name), name])))

  /** The entity that the holder is a part of. A created token is not, because anyone may hold it now. */
  function entityNameOf(holder: Holder) {
    if (holder.kind === 'entity') return holder.name
    if (isLoginToken(holder)) return holder.entity

    const mount = userMount(holder, methodsOf(holder))
    if (!mount) return undefined
    if (holder.entity || !isLocal(holder)) return holder.entity
    return namesByLogin.get(`auth/${mount}/${foldCase(holder.name)}`) // a report names no entity for an LDAP user
  }

  function describeEntity(grant: ActionGrant, name: string): Omit<Principal, 'id' | 'grants'> {
    const entity = listedEntity(grant, name)
    const type = methodOf(grant, methodsOf(grant))?.type
    if (!entity) {
      const holder = { ...grant, accessor: undefined, via: undefined, subjects: undefined }
      if (userMount(grant, methodsOf(grant)) || isHumanMethod(type)) return { kind: 'person', holder, label: `${name} ${grant.name}` }
      return { kind: isApplicationMethod(type) ? 'application' : 'entity', holder, label: `${name} ${grant.name}` }
    }

    const { id, label, aliases = [] } = entity
    const holder: Holder = { kind: 'entity', name, path: `identity/entity/id/${id}`, namespace: grant.namespace }
    if (aliases.length > 0 && isPerson(aliases)) return { kind: 'person', holder, label }

    const isApplication = aliases.length > 0 && aliases.every((alias) => isApplicationMethod(alias.mount_type))
    return { kind: isApplication ? 'application' : 'entity', holder, label }
  }

  const applicationRoles = grants.filter((grant) => kindOf(grant, methodsOf(grant)) === 'application')
  const rolesByEntity = Map.groupBy(applicationRoles, (role) => key(role, role.entity))

  /** The role whose row includes this entity or token. A token does not record its role. */
  function applicationOf(grant: ActionGrant, entityName: string) {
    const [role, ...others] = rolesByEntity.get(key(grant, entityName)) ?? []
    if (role) return others.every((other) => other.path === role.path) ? role : undefined

    const method = methodOf(grant, methodsOf(grant))
    if (method?.type !== 'kubernetes') return undefined

    const isOnSameMount = (other: Holder) => namespaceOf(other) === namespaceOf(grant) && other.path.startsWith(`auth/${method.mount}/`)
    return applicationRoles.find((other) => isOnSameMount(other) && haveSameRules(other, grant) && admits(other, grant, method.mount))
  }

  function describeHolder(grant: ActionGrant): Omit<Principal, 'grants'> {
    const kind = kindOf(grant, methodsOf(grant))
    const holder = kind === 'application' ? { ...grant, entity: undefined } : grant
    return { id: holderId(grant), kind, holder, label: [grant.name, ...(grant.subjects ?? [])].join(' ') }
  }

  function describe(grant: ActionGrant): Omit<Principal, 'grants'> {
    const name = entityNameOf(grant)
    if (!name) return describeHolder(grant)

    const entity = { id: key(grant, name), ...describeEntity(grant, name) }
    const hasUnknownLogins = grant.kind === 'entity' && !listedEntity(grant, name)
    const role = entity.kind === 'application' || hasUnknownLogins ? applicationOf(grant, name) : undefined
    return role ? describeHolder(role) : entity
  }

  const isSource = (grant: Grant) => grant.kind === 'policy' || (isLocal(grant) && directory.internalGroups.includes(grant.path))
  const principals = new Map<string, Principal>()
  for (const grant of grants.filter((grant) => !isSource(grant))) {
    const described = describe(grant)
    const principal = principals.get(described.id) ?? { ...described, grants: [] }
    if (principal.kind === 'entity' && described.kind !== 'entity') principal.kind = described.kind

    principal.grants.push(grant)
    principals.set(principal.id, principal)
  }

  const byKindAndLabel = (a: Principal, b: Principal) => kindOrder.indexOf(a.kind) - kindOrder.indexOf(b.kind) || a.label.localeCompare(b.label)
  return { principals: [...principals.values()].sort(byKindAndLabel), sources: grants.filter(isSource) }
}
