import { useQuery } from '@tanstack/react-query'
import type { LinkProps } from '@tanstack/react-router'
import type { Holder } from '../../api/generated'
import { foldCase } from '../../api/names'
import { useMay, useNamespace } from '../../api/queries'
import { Badge } from '../../kit'
import { policyLink, RecordLink } from '../../kit/RecordLink'
import { kinds } from '../auth/methods'
import { actorName } from '../identity/actorName'
import { EntityName } from '../identity/EntityName'
import { named } from '../identity/identity'
import { isGenerated, labelOf } from '../identity/labels'
import { isLoginToken, type Kind, kindOf, type Methods, methodOf, methodsIn, namespaceOf, userMount } from './holders'

/** A policy, person, role, group, entity or token, with a link to its page and who is behind it. */
export function HolderName({ holder, kind }: { holder: Holder; kind?: Kind }) {
  const { data: methods = {} } = useQuery(methodsIn(namespaceOf(holder)))
  const mount = userMount(holder, methods)
  const isNamedAfterEntity = isLoginToken(holder) || !!mount

  return (
    <div className="break">
      <Badge>{kind ?? kindOf(holder, methods)}</Badge>{' '}
      <RecordLink path={holder.path} namespace={holder.namespace ?? ''} link={holderLink(holder, methods)}>
        {mount ? <Person holder={holder} mount={mount} /> : <Name holder={holder} />}
      </RecordLink>
      {holder.entity && !isNamedAfterEntity && (
        <div className="small muted">
          belongs to <Entity holder={holder} name={holder.entity} />
        </div>
      )}
      {details(holder).map((line) => (
        <div key={line} className="small muted">
          {line}
        </div>
      ))}
    </div>
  )
}

const useIsLocal = (holder: Holder) => useNamespace() === namespaceOf(holder)

function Name({ holder }: { holder: Holder }) {
  const { kind, name, path, entity } = holder
  if (kind === 'entity') return <Entity holder={holder} name={name} id={path.split('/').at(-1)} />
  if (isLoginToken(holder)) return <Entity holder={holder} name={entity} fallback={actorName({ displayName: name, path })} />
  return kind === 'token' && name === 'token' ? '(no name)' : name
}

/** A report names no entity for an LDAP user, so this finds it by its alias. */
function Person({ holder, mount }: { holder: Holder; mount: string }) {
  const needsLookup = useIsLocal(holder) && !holder.entity
  const mayList = useMay(needsLookup ? 'identity/entity/id' : '', 'list')
  const { data } = useQuery({ ...named('entity'), enabled: mayList, staleTime: 60_000, refetchOnWindowFocus: false })

  const entities = mayList ? data : undefined
  const found = entities?.find(({ aliases }) =>
    aliases?.some((alias) => alias.mount_path === `auth/${mount}/` && foldCase(alias.name) === foldCase(holder.name)),
  )
  return found ? labelOf(found) : <Entity holder={holder} name={holder.entity} fallback={`${holder.name} (${mount})`} />
}

/** The label of the entity with this stored name. One in another namespace is not read, because the name could match a different entity here. */
function Entity({ holder, name, id, fallback = name }: { holder: Holder; name?: string; id?: string; fallback?: string }) {
  const isLocal = useIsLocal(holder)
  if (name && !isGenerated(name)) return name
  if (!isLocal) return fallback

  return (
    <EntityName id={id} name={name}>
      {fallback}
    </EntityName>
  )
}

function details({ kind, path, namespace, subjects, via, tokens = 0, accessor }: Holder): string[] {
  return [
    kind === 'role' && path,
    namespace && `in namespace ${namespace}`,
    subjects?.length && `for ${subjects.join(', ')}`,
    via?.length && `via ${via.join(', ')}`,
    accessor && (tokens > 1 ? `${tokens} tokens, one with accessor ${accessor}` : `accessor ${accessor}`),
  ].filter((line): line is string => !!line)
}

function holderLink({ kind, name, path }: Holder, methods: Methods): LinkProps | undefined {
  if (kind === 'policy') return policyLink(name)
  if (kind === 'role') return roleLink(path, methods)
  if (kind === 'token') return undefined
  return { to: `/identity/${kind}/$id`, params: { id: path.slice(path.lastIndexOf('/') + 1) } }
}

/** Falls back to the auth method's page, for policies that its configuration grants. */
function roleLink(path: string, methods: Methods): LinkProps | undefined {
  const method = methodOf({ path }, methods)
  if (!method) return undefined

  const { mount, type } = method
  const rest = path.slice(`auth/${mount}/`.length)
  const of = kinds[type]?.items?.find((items) => rest.startsWith(`${items.path}/`))?.path
  return of ? { to: '/auth/$mount/$of/edit/$name', params: { mount, of, name: rest.slice(of.length + 1) } } : { to: '/auth/$mount', params: { mount } }
}
