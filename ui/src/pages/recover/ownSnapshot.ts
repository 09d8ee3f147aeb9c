// The server holds one snapshot for everybody, so this tab unloads the one that it loaded as soon as it no longer needs it.
// It unloads by ID, which never affects a snapshot that someone else loaded.

import { useQueryClient } from '@tanstack/react-query'
import { useRouter } from '@tanstack/react-router'
import { useSyncExternalStore } from 'react'
import { beforeRevoke } from '../../api/auth'
import { type Envelope, unloadSnapshot } from '../../api/client'
import { ApiError, isOutage } from '../../api/errors'
import { retryDelay, timeout } from '../../api/outage'
import { session } from '../../api/session'
import { toast } from '../../kit'
import { inRoot, type LoadedSnapshot, loadedSnapshot, useMayUnload } from './snapshot'

interface OwnSnapshot {
  id: string
  /** The latest token of the session. It is still needed just after a sign-out. */
  token: string
  mayUnload: boolean
  /** The user wants to recover more from it. */
  keep: boolean
  /** Its recovery or scan has finished, so it is unloaded even while Recover is open. */
  isFinished: boolean
  hasWarned: boolean
  unloading?: Promise<void>
  onUnloaded: () => void
}

let own: OwnSnapshot | undefined
const inFlight = new Set<Promise<unknown>>()
const listeners = new Set<() => void>()

function setOwn(snapshot: OwnSnapshot | undefined) {
  own = snapshot
  for (const listener of listeners) listener()
}

function subscribe(listener: () => void) {
  listeners.add(listener)
  return () => void listeners.delete(listener)
}

/** Whether this tab loaded the snapshot. */
export const useIsOwn = (id: string) => useSyncExternalStore(subscribe, () => own?.id === id)

export const isKept = () => !!own?.keep

export function setKept(keep: boolean) {
  if (own) own.keep = keep
}

/** Call this once a snapshot is unloaded. */
export function disown(id: string) {
  if (own?.id === id) setOwn(undefined)
}

/** Unloads the snapshot that this tab loaded, if there is one. It reports a failure itself. */
export async function unloadOwn() {
  if (!own) return

  own.isFinished = true
  await unloadOnce(own)
}

/** Leaving Recover unloads the snapshot only after `work` has settled. */
export function keepLoadedDuring<T>(work: Promise<T>) {
  inFlight.add(work)
  return work.finally(() => inFlight.delete(work))
}

async function unloadOnce(snapshot: OwnSnapshot) {
  snapshot.unloading ??= unload(snapshot)
  await snapshot.unloading
  snapshot.unloading = undefined
}

export async function unloadAfterRecovery() {
  if (own?.mayUnload && !own.keep) await unloadOwn()
}

async function unload(snapshot: OwnSnapshot) {
  if (!snapshot.mayUnload) return giveUp(snapshot)

  try {
    await unloadSnapshot(snapshot.id, { ...inRoot, token: snapshot.token, timeout, keepalive: true })
    disown(snapshot.id)
    snapshot.onUnloaded()
  } catch (e) {
    const needsSignIn = e instanceof ApiError && e.tokenGone
    if (!needsSignIn && !isOutage(e)) return giveUp(snapshot)

    const next = needsSignIn ? 'Sign in again to use or unload it.' : 'This tab keeps trying to unload it.'
    if (!snapshot.hasWarned) toast(`The snapshot may still be loaded. ${next}`, 'bad')
    snapshot.hasWarned = true
    if (!needsSignIn) setTimeout(unloadIfAbandoned, retryDelay)
  }
}

function giveUp({ id }: OwnSnapshot) {
  disown(id)
  toast('Your token is not allowed to unload the snapshot. Ask an administrator to unload it, so that others can load one.', 'bad')
}

const isInUse = () => session.now().kind === 'in' && /^\/ui\/recover(\/|$)/.test(location.pathname)

async function unloadIfAbandoned() {
  if (own) own.token = session.token() || own.token
  await Promise.allSettled(inFlight)

  if (!own) return
  if (own.isFinished || !isInUse()) await unloadOnce(own)
}

session.subscribe(unloadIfAbandoned)
addEventListener('pagehide', unloadOwn)
beforeRevoke.add(unloadIfAbandoned)

/** A cancelled load would lose the snapshot's ID. */
const loadOptions = { ...inRoot, uncancellable: true }

export type Send = (options: typeof loadOptions) => Promise<Envelope<LoadedSnapshot>>
export type Load = (send: Send) => Promise<LoadedSnapshot>

let isWatchingRouter = false

/** Returns a function that sends a load request, and makes this tab responsible for unloading. */
export function useLoad(): Load {
  const client = useQueryClient()
  const router = useRouter()
  const mayUnload = useMayUnload() !== false

  const loadAndOwn: Load = async (send) => {
    const token = session.token()
    const { data } = await send(loadOptions)

    const id = data.snapshot_id
    const onUnloaded = () => {
      client.setQueryData(loadedSnapshot.queryKey, (shown) => (shown?.snapshot_id === id ? null : shown))
      client.removeQueries({ queryKey: ['in-snapshot', id] })
    }
    setOwn({ id, token, mayUnload, keep: false, isFinished: false, hasWarned: false, onUnloaded })
    return data
  }

  return async (send) => {
    if (!isWatchingRouter) router.subscribe('onResolved', unloadIfAbandoned)
    isWatchingRouter = true

    const snapshot = await keepLoadedDuring(loadAndOwn(send))
    await unloadIfAbandoned()
    return snapshot
  }
}
