import { useIsMutating, useMutation, useQueryClient } from '@tanstack/react-query'
import { useBlocker } from '@tanstack/react-router'
import { useEffect, useRef, useState } from 'react'
import { read, write } from '../../api/client'
import { ApiError, explain } from '../../api/errors'
import { session } from '../../api/session'
import { type Kv, readSecret } from '../secrets/kv'
import { auto } from '../snapshots/plans'
import { type Load, unloadOwn, useLoad } from './ownSnapshot'
import { addFinding, type Finding, type Period, type StoredSnapshot } from './periods'
import { inRoot, loadedSnapshot, loadPath } from './snapshot'

/** The server downloads every snapshot that is checked, so a scan pauses after this many. */
export const batchSize = 50

export interface ScanTarget {
  schedule: string
  kv: Kv
  path: string
  /** Undefined for the version that is current in each snapshot. */
  version?: number
}

/** Loads a snapshot, reads the secret, and unloads the snapshot. */
async function inspect({ schedule, kv, path, version }: ScanTarget, url: string, signal: AbortSignal, load: Load): Promise<Finding> {
  let loaded = await load((options) => write(`${auto}/snapshot-load/${schedule}`, { url }, options))
  const id = loaded.snapshot_id
  try {
    while (loaded.status === 'loading') {
      await new Promise((resolve) => setTimeout(resolve, 500))
      loaded = (await read(`${loadPath}/${id}`, { ...inRoot, signal })).data
    }
    if (loaded.status !== 'ready') return { error: loaded.error || 'The snapshot failed to load.' }
    return await readSecret(kv, path, version, signal, id).then((secret) => ({ secret }), readFailure)
  } finally {
    await unloadOwn()
  }
}

function readFailure(e: unknown): Finding {
  if (!(e instanceof ApiError)) throw e
  if ((e.status === 404 && e.texts.length === 0) || (e.status === 400 && e.message.startsWith('the snapshot has no '))) return {}
  if (e.status === 403 && e.message.includes('a different mount')) return { error: e.message }
  throw e
}

/** A damaged or pruned snapshot leaves a gap. Other errors stop the scan, which can continue from there. */
function snapshotFailure(e: unknown): Finding {
  if (e instanceof ApiError && e.message.includes('no snapshot with this ID')) throw new Error('A failover or another user unloaded the snapshot. Check again.')
  if (e instanceof ApiError && e.status === 400 && !e.message.includes('only one snapshot')) return { error: explain(e).what }
  throw e
}

const mutationKey = ['snapshot-scan']

/** Whether this tab is loading and unloading snapshots for a scan. */
export const useScanning = () => useIsMutating({ mutationKey }) > 0

/** Reads a secret in one snapshot after another. Unmounting stops the scan, and drops the values. */
export function useScan(target: ScanTarget, listed: StoredSnapshot[]) {
  const client = useQueryClient()
  const load = useLoad()
  const [periods, setPeriods] = useState<Period[]>([])
  const [frozen, freeze] = useState<StoredSnapshot[]>() // the schedule adds and prunes snapshots meanwhile
  const [stopping, setStopping] = useState(false)
  const snapshots = frozen ?? listed
  const done = periods.reduce((sum, period) => sum + period.count, 0)
  const controller = useRef<AbortController>(undefined)
  useEffect(() => () => controller.current?.abort(), [])
  const { mutate, isPending, error } = useMutation({
    mutationKey,
    networkMode: 'always',
    gcTime: 0,
    mutationFn: async () => {
      controller.current = new AbortController()
      const signal = AbortSignal.any([controller.current.signal, session.signal()])
      freeze(snapshots)
      try {
        for (const snapshot of snapshots.slice(done, done + batchSize)) {
          signal.throwIfAborted()
          const finding = await inspect(target, snapshot.url, signal, load).catch(snapshotFailure)
          setPeriods((known) => addFinding(known, snapshot, finding))
        }
      } catch (e) {
        if (!signal.aborted) throw e
      } finally {
        await client.invalidateQueries({ queryKey: loadedSnapshot.queryKey, refetchType: 'all' })
        setStopping(false)
      }
    },
  })
  const running = useScanning() && isPending // isPending is not updated while the page is hidden
  // A tab that is closed during a load never learns which snapshot to unload.
  useBlocker({ shouldBlockFn: () => false, enableBeforeUnload: () => running })
  const stop = () => {
    setStopping(true)
    controller.current?.abort()
  }
  return { periods, snapshots, done, error, running, stopping, start: mutate, stop }
}
