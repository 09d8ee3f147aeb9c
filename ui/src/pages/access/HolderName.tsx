import { useQuery } from '@tanstack/react-query'
import type { LinkProps } from '@tanstack/react-router'
import type { Holder } from '../../api/generated'
import { type Mounts, mounts, useNamespace } from '../../api/queries'
import { Badge } from '../../kit'
import { policyLink, RecordLink } from '../../kit/RecordLink'
import { kinds } from '../auth/methods'
import { EntityName } from '../identity/EntityName'
import { isGenerated } from '../identity/labels'

/** A policy, role, group, entity or token, with a link to its page and who is behind it. */
export function HolderName({ holder }: { holder: Holder }) {
  const { data } = useQuery({ ...mounts, refetchOnMount: false })
  const local = useNamespace() === (holder.namespace ?? '').replace(/\/$/, '')
  const entity = (name: string, id?: string) =>
    local && isGenerated(name) ? (
      <EntityName id={id} name={name}>
        {name}
      </EntityName>
    ) : (
      name
    )
  return (
    <div className="break">
      <Badge>{holder.kind}</Badge>{' '}
      <RecordLink path={holder.path} namespace={holder.namespace ?? ''} link={holderLink(holder, data?.auth ?? {})}>
        {holder.kind === 'entity'
          ? entity(holder.name, holder.path.split('/').at(-1))
          : holder.kind === 'token' && holder.name === 'token'
            ? '(no name)'
            : holder.name}
      </RecordLink>
      {holder.entity && <div className="small muted">entity {entity(holder.entity)}</div>}
      {details(holder).map((line) => (
        <div key={line} className="small muted">
          {line}
        </div>
      ))}
    </div>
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

function holderLink({ kind, name, path }: Holder, methods: Mounts['auth']): LinkProps | undefined {
  if (kind === 'policy') return policyLink(name)
  if (kind === 'role') return roleLink(path, methods)
  if (kind === 'token') return undefined
  return { to: `/identity/${kind}/$id`, params: { id: path.slice(path.lastIndexOf('/') + 1) } }
}

/** Falls back to the auth method's page, for policies that its configuration grants. */
function roleLink(path: string, methods: Mounts['auth']): LinkProps | undefined {
  const found = Object.entries(methods).find(([prefix]) => path.startsWith(`auth/${prefix}`))
  if (!found) return undefined
  const [prefix, { type }] = found
  const mount = prefix.slice(0, -1)
  const rest = path.slice(`auth/${prefix}`.length)
  const of = kinds[type]?.items?.find((items) => rest.startsWith(`${items.path}/`))?.path
  return of ? { to: '/auth/$mount/$of/edit/$name', params: { mount, of, name: rest.slice(of.length + 1) } } : { to: '/auth/$mount', params: { mount } }
}
