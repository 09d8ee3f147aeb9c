import { infiniteQueryOptions, queryOptions, useQueryClient } from '@tanstack/react-query'
import { list, readFields, readIn } from '../../api/client'
import { isForbidden, isMissing } from '../../api/errors'
import type { PkiIssuerListed } from '../../api/generated'
import { engineKey } from '../engines/records'
import { issuerLabel } from './names'

/** How many certificates one request lists. A CA may have issued millions. */
const pageSize = 100

export interface Issuer extends PkiIssuerListed {
  id: string
  /** Its name, or else its common name. */
  label: string
}

/** Resolves to undefined if the server responds with 404, as it does for an empty list. */
export const unlessMissing = <T>(request: Promise<T>) => request.catch((e) => (isMissing(e) ? undefined : Promise.reject(e)))

/** Returns a function that reloads everything that the pages show of a mount. */
export function useRefresh(mount: string) {
  const client = useQueryClient()
  return () => client.invalidateQueries({ queryKey: engineKey(mount) })
}

/** The issuers, the default first. This list needs no rights. */
export async function listIssuers(mount: string, signal?: AbortSignal): Promise<Issuer[]> {
  const response = await unlessMissing(readIn('pki', mount, 'issuers', { signal, query: { list: true } }))
  const all = Object.entries(response?.data.key_info ?? {})
  const others = all.map(([, info]) => info)
  return all
    .map(([id, info]) => ({ id, ...info, label: issuerLabel(info, others) }))
    .sort((a, b) => Number(b.is_default) - Number(a.is_default) || a.label.localeCompare(b.label))
}

export const issuers = (mount: string) => queryOptions({ queryKey: [...engineKey(mount), 'issuers'], queryFn: ({ signal }) => listIssuers(mount, signal) })

/** An issuer's certificate and chain, which are public. */
export const issuerChain = (mount: string, id: string) =>
  queryOptions({
    queryKey: [...engineKey(mount), 'issuers', id, 'chain'],
    queryFn: async ({ signal }) => (await readIn('pki', mount, `issuer/${id}/json`, { signal })).data,
  })

/** The record at a path below the mount, for a form. */
export const settings = (mount: string, path: string) =>
  queryOptions({ queryKey: [...engineKey(mount), 'settings', path], queryFn: async ({ signal }) => (await readFields(mount + path, { signal })).data })

/** The issued certificates, a page at a time. A token that may not list details gets only serial numbers. */
export const certificates = (mount: string) =>
  infiniteQueryOptions({
    queryKey: [...engineKey(mount), 'certs'],
    queryFn: async ({ signal, pageParam: after }) => {
      const options = { signal, query: { list: true, limit: pageSize, after: after || undefined } }
      try {
        const data = (await unlessMissing(readIn('pki', mount, 'certs/detailed', options)))?.data
        return data?.keys.map((serial) => ({ serial, info: data.key_info[serial] })) ?? []
      } catch (e) {
        if (!isForbidden(e)) throw e
        return (await list(`${mount}certs`, options)).map((serial) => ({ serial, info: undefined }))
      }
    },
    initialPageParam: '',
    getNextPageParam: (last) => (last.length < pageSize ? undefined : last.at(-1)?.serial),
  })

export const certificate = (mount: string, serial: string) =>
  queryOptions({
    queryKey: [...engineKey(mount), 'certs', serial],
    queryFn: async ({ signal }) => (await readIn('pki', mount, `cert/${serial}`, { signal })).data,
  })
