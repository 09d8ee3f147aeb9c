import { type QueryClient, queryOptions, useQuery } from '@tanstack/react-query'
import { useSyncExternalStore } from 'react'
import { read, write } from './client'
import { isOutage } from './errors'
import type { SysGrantedHere } from './generated'
import { isWithin, prefixFrom } from './namespace'
import { retryDelay, timeout } from './outage'
import { session } from './session'

export type { SysHaNode as HaNode, SysSealStatus as SealStatus, SysSeenMount as Mount, SysUiMounts as Mounts } from './generated'

// The questions that more than one page asks. A page's own stand beside the page.

export const sealStatus = queryOptions({
  queryKey: ['seal-status'],
  queryFn: ({ signal }) => read('sys/seal-status', { token: '', namespace: '', signal, timeout }),
  networkMode: 'always', // an offline browser must fail, not pause
  refetchInterval: 5000,
  retry: true,
  retryDelay,
})

/** What is mounted, as far as the caller may use it; the names end in a slash. */
export const mounts = queryOptions({
  queryKey: ['mounts'],
  queryFn: async ({ signal }) => (await read('sys/internal/ui/mounts', { signal })).data,
  staleTime: 30_000,
})

/** What is mounted has changed, and with it what the server says of its API, which forms are made of. */
export async function mountsChanged(client: QueryClient) {
  await Promise.all([['mounts'], ['openapi'], ['usable']].map((queryKey) => client.invalidateQueries({ queryKey })))
}

/** The types of engines and methods that this server has: built in, or registered as plugins. */
export const plugins = queryOptions({
  queryKey: ['plugins'],
  retry: false,
  staleTime: 0, // a plugin can be registered at any time
  queryFn: async ({ signal }) => (await read('sys/plugins/catalog', { signal })).data,
})

export const haStatus = queryOptions({
  queryKey: ['ha-status'],
  queryFn: async ({ signal }) => (await read('sys/ha-status', { signal })).data.nodes,
  refetchInterval: 10_000,
})

export type Capability = SysGrantedHere['capabilities'][number]
/** What a request needs. Some routes create an object with either capability. */
export type Need = Capability | 'create or update'

type Granted = Record<string, Capability[]>

/** The server's limit for one request. */
const maxPaths = 1000

let next: { paths: Set<string>; answer: Promise<Granted> } | undefined

/** Asks in the token's own namespace, because the default policy grants this request only there. */
async function readCapabilities(paths: string[]): Promise<Granted> {
  const namespace = session.home()
  if (!isWithin(session.namespace(), namespace)) return {}
  const prefix = prefixFrom(namespace, session.namespace())
  const data = (await write('sys/capabilities-self', { paths: paths.map((path) => prefix + path) }, { namespace, timeout })).data as Granted
  return Object.fromEntries(paths.map((path) => [path, data[prefix + path] ?? []]))
}

/** Asks for the capabilities on `paths`. What all parts of a page ask as they appear is one request: the menu alone has ten questions. */
async function granted(paths: string[]): Promise<Granted> {
  if (paths.length === 0) return {}

  if (!next || next.paths.size + paths.length > maxPaths) {
    const asked = new Set<string>()
    const answer = Promise.resolve().then(async () => {
      next = undefined
      return readCapabilities([...asked])
    })
    next = { paths: asked, answer }
  }
  for (const path of paths) next.paths.add(path)
  const all = await next.answer
  return Object.fromEntries(paths.map((path) => [path, all[path] ?? []]))
}

/** In an outage, a check that a page waits for stays pending, because a failed one would look like "no rights". An action's check fails. */
export function capabilityQuery(queryKey: string[], check: () => Promise<Granted>) {
  let owner: QueryClient | undefined
  return queryOptions({
    queryKey,
    queryFn: ({ client }) => {
      owner = client
      return check()
    },
    retry: (count, error) => {
      if (!isOutage(error)) return false
      return count < 2 || !!owner?.getQueryCache().find({ queryKey })?.isActive()
    },
    retryDelay,
    staleTime: 60_000,
    meta: { checksCapabilities: true },
  })
}

/** What the caller may do at each path. Paths are below /v1/. */
export const capabilities = (paths: string[]) => capabilityQuery(['capabilities', ...paths], () => granted(paths))

/** Whether the caller may do `what` at `path`: false until that is known. */
export function useMay(path: string, ...what: Need[]): boolean {
  const { data } = useQuery({ ...capabilities([path]), enabled: path !== '' })
  return allows(data?.[path], ...what)
}

const meets = (have: Capability[], need: Need) => (need === 'create or update' ? have.includes('create') || have.includes('update') : have.includes(need))

export const allows = (have: Capability[] | undefined, ...what: Need[]) => !!have && (have.includes('root') || what.every((w) => meets(have, w)))

export function useSession() {
  return useSyncExternalStore(session.subscribe, session.now)
}
export function usePendingToken() {
  return useSyncExternalStore(session.subscribe, session.pending)
}
export function useIsRootToken() {
  const state = useSession()
  return state.kind !== 'out' && state.who.policies.includes('root')
}
export function useNamespace() {
  return useSyncExternalStore(session.subscribe, session.namespace)
}
