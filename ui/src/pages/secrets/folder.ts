import { list } from '../../api/client'
import type { Confirmed } from '../../api/permits'
import { recheckAfterSignIn } from '../../api/recheck'
import { at, type Kv, readCurrent, removeAll } from './kv'
import { checkMovable, checkSameExpiry, copySecret, exists, isCopy } from './transfer'

export interface Steps {
  signal: AbortSignal
  /** Limits the transfer to these secrets, relative to the folder. */
  only?: string[]
  /** Called before each secret of a step. */
  tell: (step: 'Checking' | 'Copying' | 'Deleting', done: number, of: number) => void
}

export interface Transferred {
  /** The number of secrets that were copied or moved. */
  count: number
  /** The number of secrets that a copy left out, because the destination already had them. */
  existing: number
  /** The paths of the secrets that a copy left out, because their current version is deleted or destroyed. */
  skipped: string[]
}

/**
 * Copies all secrets of a folder to another, or with `move` moves them. It first checks all of them, then copies all, and only then deletes, each
 * secret once its copy is proven. Who stops it, or meets an error, goes on by starting it again: what is copied already is left as it is.
 */
export async function transferFolder(kv: Kv, from: string, to: string, move: Confirmed | undefined, { signal, tell, only }: Steps): Promise<Transferred> {
  const names = only ?? (await below(kv, from, '', signal))
  const sources = new Set(names.map((n) => from + n))
  if (names.some((n) => sources.has(to + n)))
    throw new Error('The destination overlaps the source: one of the source secrets would be copied over another. Choose another folder.')
  const each = async (step: Parameters<Steps['tell']>[0], run: (source: string, target: string) => Promise<unknown>) => {
    for (const [i, name] of names.entries()) {
      signal.throwIfAborted()
      tell(step, i, names.length)
      await run(from + name, to + name)
    }
  }
  const existing = new Set<string>()
  const skipped = new Set<string>()
  await each('Checking', async (source, target) => {
    if (move) await checkMovable(kv, source)
    const { data, version } = await readCurrent(kv, source)
    if (!data && version > 0) {
      if (move) throw new Error(`The current version of ${source} is destroyed. Delete this secret or save a new version first.`)
      skipped.add(source)
      return
    }
    if (!(await exists(kv, target))) return
    if (!(await isCopy(kv, source, target))) throw new Error(`A different secret already exists at ${kv.mount}${target}. Choose another folder.`)
    existing.add(source)
  })
  await each('Copying', async (source, target) => {
    if (!existing.has(source) && !skipped.has(source)) await copySecret(kv, source, target)
  })
  if (!move) return { count: names.length - existing.size - skipped.size, existing: existing.size, skipped: [...skipped] }

  await each('Checking', (source, target) => checkSameExpiry(kv, source, target))
  await each('Deleting', (source, target) =>
    recheckAfterSignIn(async (token) => {
      if (!(await isCopy(kv, source, target))) throw new Error(`${source} changed while it was being copied, so it was not deleted. Compare it with ${target}.`)
      await removeAll(kv, source, move, token)
    }),
  )
  return { count: names.length, existing: 0, skipped: [] }
}

/** The paths of all secrets below a folder, relative to it. */
export async function below(kv: Kv, folder: string, path: string, signal: AbortSignal): Promise<string[]> {
  const names = await list(at.metadata(kv, folder + path), { signal })
  const found: string[] = []
  for (const name of names) found.push(...(name.endsWith('/') ? await below(kv, folder, path + name, signal) : [path + name]))
  return found
}
