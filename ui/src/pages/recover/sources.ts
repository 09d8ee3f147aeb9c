import { queryOptions, useQuery } from '@tanstack/react-query'
import { useParams } from '@tanstack/react-router'
import { list, readFields, readIn } from '../../api/client'
import { type Mounts, mounts } from '../../api/queries'
import { at, type Kv, readSecret } from '../secrets/kv'

/** A path below which records can be recovered: a KV mount, the policies, or the roles of a mount. */
export interface Source extends Kv {
  kind: 'secret' | 'policy' | 'role'
}

const authRoles: Record<string, string> = { kubernetes: 'role', jwt: 'role', oidc: 'role', approle: 'role', token: 'roles' }
const engineRoles: Record<string, string> = { pki: 'roles', database: 'roles', ssh: 'roles', kubernetes: 'roles' }

/** The sources of the live mounts. The server reads a snapshot only through a mount that exists. */
export function sourcesOf({ secret, auth }: Mounts): Source[] {
  const roles = (prefix: string, all: Mounts['secret'], paths: Record<string, string>) =>
    Object.entries(all)
      .filter(([, m]) => Object.hasOwn(paths, m.type))
      .map(([path, m]): Source => ({ kind: 'role', mount: `${prefix}${path}${paths[m.type]}/`, v2: false }))
  return [
    ...Object.entries(secret)
      .filter(([, m]) => m.type === 'kv' || m.type === 'generic')
      .map(([mount, m]): Source => ({ kind: 'secret', mount, v2: m.options?.version === '2' })),
    { kind: 'policy', mount: 'sys/policies/acl/', v2: false },
    ...roles('auth/', auth, authRoles),
    ...roles('', secret, engineRoles),
  ]
}

/** The source and the path in the page's address. The source is null if it is not mounted. */
export function useSource() {
  const { mount: name = '', _splat: path = '' } = useParams({ strict: false }) as { mount?: string; _splat?: string }
  const mount = name.replace(/\/*$/, '/')
  return { mount, path, source: useQuery({ ...mounts, select: (all) => sourcesOf(all).find((s) => s.mount === mount) ?? null }) }
}

export const listIn = (id: string, source: Source, folder: string, signal?: AbortSignal) =>
  list(at.metadata(source, folder), { signal, query: { read_snapshot_id: id } })

export const namesIn = (id: string, source: Source, folder: string) =>
  queryOptions({ queryKey: ['in-snapshot', id, source.mount, 'names', folder], queryFn: ({ signal }) => listIn(id, source, folder, signal) })

export const versionsIn = (id: string, source: Source, path: string) =>
  queryOptions({
    queryKey: ['in-snapshot', id, source.mount, 'versions', path],
    queryFn: async ({ signal }) => (await readIn('kv-v2', source.mount, `metadata/${path}`, { signal, query: { read_snapshot_id: id } })).data,
  })

export const recordIn = (id: string, source: Source, path: string, version?: number) =>
  queryOptions({
    queryKey: ['in-snapshot', id, source.mount, 'record', path, version ?? 'current'],
    queryFn: async ({ signal }) =>
      source.kind === 'secret'
        ? readSecret(source, path, version, signal, id)
        : { data: (await readFields(source.mount + path, { signal, exact: true, query: { read_snapshot_id: id } })).data, version: 0 },
    gcTime: 0, // values are not kept when no page shows them
    structuralSharing: false, // it would lose a key called __proto__
  })
