import { useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { ApiError, isForbidden } from '../../api/errors'
import { useMay } from '../../api/queries'
import { NameTaken } from '../../api/records'
import { toast } from '../../kit'
import { type Guard, useGuard } from '../../kit/guard'
import { Cancelled } from '../../kit/useAct'
import { visible } from '../../kit/visible'
import { at, changeSecret, type Data, type Kv, readCurrent, readSecret, same, writeSecret } from './kv'

/** A state of a secret. version is 0 where there is none yet, and -1 where it may not be read. */
export interface Seen {
  data: Data
  version: number
}

/** Saves a secret that was `start` when its editor opened. A newer state is a conflict, or `taken` where a new secret was to be; neither is overwritten. */
export function useSaving(kv: Kv, path: string, isNew: boolean, start: Seen) {
  const client = useQueryClient()
  const mayPatch = useMay(kv.v2 && !isNew ? at.data(kv, path) : '', 'patch')
  const mayUpdate = useMay(start.version < 0 ? at.data(kv, path) : '', 'update')
  const [guard, dialog] = useGuard()
  const [busy, setBusy] = useState(false)
  const [problem, setProblem] = useState<unknown>()
  const [conflict, setConflict] = useState<Seen>()
  const [taken, setTaken] = useState(false)
  const [saved, setSaved] = useState(false)

  const send = async (data: Data, seen: Seen): Promise<void> => {
    if (!kv.v2 && !isNew && seen.version >= 0) {
      const now = (await readCurrent(kv, path)).data ?? {} // it has no check of its own: look, as late as possible
      if (!same(now, seen.data)) return setConflict({ data: now, version: 0 })
    }
    if (seen.version > 0) {
      // Check-and-set misses a recreated secret with the same version number.
      const now = await readCurrent(kv, path)
      if (now.data && !same(now.data, seen.data)) return setConflict({ data: now.data, version: now.version })
    }

    if (!kv.v2 && isNew) await guard.create({ kind: 'secret', under: kv.mount, name: path, nested: true }, () => writeSecret(kv, path, data, 0))
    else if (mayPatch && seen.version > 0) await changeSecret(kv, path, seen.data, data, seen.version)
    else if (kv.v2 && seen.version < 0 && mayUpdate) await writeUnseen(kv, path, data, guard)
    else await writeSecret(kv, path, data, Math.max(seen.version, 0))
    await client.invalidateQueries({ queryKey: ['kv', kv.mount] })
    toast(`${visible(path)} saved.`)
    setSaved(true)
  }
  const save = async (data: Data) => {
    setBusy(true)
    setProblem(undefined)
    try {
      await send(data, conflict ?? start)
    } catch (e) {
      if (e instanceof Cancelled) return
      if (e instanceof NameTaken && isNew) return setTaken(true)
      if (!(e instanceof ApiError && e.conflict)) {
        setProblem(e)
        throw e
      }
      if (isNew) setTaken(true)
      else await newer(kv, path).then(setConflict, setProblem)
    } finally {
      setBusy(false)
    }
  }
  return {
    save,
    dialog,
    busy,
    problem,
    forget: () => setProblem(undefined),
    conflict,
    settle: () => setConflict(undefined),
    taken,
    chooseAnother: () => setTaken(false),
    saved,
  }
}

/** Writes a secret that the token may update but not read. If it exists, the user must confirm its replacement. */
async function writeUnseen(kv: Kv, path: string, data: Data, guard: Guard) {
  try {
    await writeSecret(kv, path, data, 0)
  } catch (e) {
    if (!(e instanceof ApiError && e.conflict)) throw e
    await guard.confirm({
      title: `Replace ${path}?`,
      text: 'This secret exists, but you are not allowed to read it. The new version will contain only the keys that you entered.',
      action: 'Replace',
      typed: path.split('/').at(-1),
    })
    await writeSecret(kv, path, data, undefined)
  }
}

async function newer(kv: Kv, path: string): Promise<Seen> {
  try {
    const now = await readSecret(kv, path)
    return { data: now.data ?? {}, version: now.version }
  } catch (e) {
    throw isForbidden(e)
      ? new Error('There is a secret at this path already, and your policies do not let you read it. The existing secret was not overwritten.')
      : e
  }
}
