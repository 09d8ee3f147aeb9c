import { request, writeIn } from '../../api/client'
import type { Confirmed } from '../../api/permits'
import { recheckAfterSignIn } from '../../api/recheck'
import { ifFree, unlessForbidden } from '../../api/records'
import { at, isDeleted, type Kv, type Metadata, readSecret, removeAll, same, writeSecret } from './kv'

/** Copies a secret to a path where there is none, with its settings and all versions that can be read. */
export async function copySecret(kv: Kv, from: string, to: string) {
  const checked = await ifFree(at.metadata(kv, to))
  if (!checked) throw new Error(`There is already a secret at ${kv.mount}${to}. Choose another path.`)
  if (!kv.v2) return writeSecret(kv, to, (await readSecret(kv, from)).data ?? {}, 0)
  const about = await settings(kv, from)
  const versions = readable(about)
  if (hasOnlyMetadata(about)) {
    await writeIn('kv-v2', kv.mount, `metadata/${to}`, carried(about), checked)
    return
  }
  if (versions.length === 0) throw new Error(`All versions of ${from} are deleted. Undelete a version first.`)
  if (!versions.includes(about.current_version))
    throw new Error(`The current version of ${from} is deleted, so its copy would have an older value. Undelete it or save a new version first.`)

  // delete_version_after applies only to later writes. It is set after the permanent versions, so that their copies do not expire.
  const wanted = carried(about)
  const permanent = versions.filter((v) => !expires(about, v))
  const initial = permanent.length > 0 ? { ...wanted, delete_version_after: '0s' } : wanted
  // An editor may not write metadata, and default settings need no write.
  if (!same(initial, defaultSettings)) await writeIn('kv-v2', kv.mount, `metadata/${to}`, initial, checked)

  for (const [written, version] of versions.entries()) {
    const { data } = await readSecret(kv, from, version)
    await writeSecret(kv, to, data ?? {}, written)
    if (version === permanent.at(-1) && !same(initial, wanted)) await writeIn('kv-v2', kv.mount, `metadata/${to}`, wanted, checked)
  }
}

/** The same, and removes the secret once its copy is proven. Nothing that could be read or undeleted is lost. */
export async function moveSecret(kv: Kv, from: string, to: string, confirmed: Confirmed) {
  await checkMovable(kv, from)
  await copySecret(kv, from, to)

  await recheckAfterSignIn(async (token) => {
    if (!(await isCopy(kv, from, to)))
      throw new Error(`${from} changed while it was being copied, so the original and the copy were both kept. Compare the two secrets and delete one of them.`)
    await checkSameExpiry(kv, from, to)
    await removeAll(kv, from, confirmed, token)
  })
}

/** A move must neither make an expiring version permanent, nor let a permanent one expire. `to` must be a copy of `from`. */
export async function checkSameExpiry(kv: Kv, from: string, to: string) {
  if (!kv.v2) return
  const [source, target] = await Promise.all([settings(kv, from), settings(kv, to)])
  const copies = readable(target)

  for (const [i, version] of readable(source).entries()) {
    if (expires(source, version) === expires(target, copies[i])) continue
    const difference = expires(source, version) ? 'expires, but its copy does not' : 'does not expire, but its copy does'
    throw new Error(`Version ${version} of ${from} ${difference}. Both secrets were kept. Check ${to}, and delete one of them.`)
  }
}

/** Refuses a move that would lose a deleted version or, as far as the token can tell, change which versions expire. */
export async function checkMovable(kv: Kv, path: string) {
  if (!kv.v2) return
  const about = await settings(kv, path)
  const deleted = Object.keys(about.versions).filter((v) => isDeleted(about.versions[v]))
  if (deleted.length > 0)
    throw new Error(`Version ${deleted.join(', ')} of ${path} is deleted and would be lost. Undelete or destroy it first, or copy instead.`)

  const config = await unlessForbidden(request<{ data: { delete_version_after: string } }>('GET', `${kv.mount}config`))
  const ofMount = config?.data.delete_version_after ?? '0s'
  const versions = readable(about)
  const lastPermanent = Math.max(0, ...versions.filter((v) => !expires(about, v)))

  for (const version of versions) {
    const getsOwnSetting = about.delete_version_after !== '0s' && version > lastPermanent // as in copySecret
    const copyExpires = ofMount === '0s' ? getsOwnSetting : !ofMount.startsWith('-')
    if (copyExpires === expires(about, version)) continue

    // The mount's setting is the likely cause. If not, the check after the copy keeps the source.
    if (!config && version > lastPermanent) continue

    const difference = copyExpires ? 'does not expire, but its copy would' : 'expires, but its copy would not'
    throw new Error(`Version ${version} of ${path} ${difference}. Copy the secret instead, and check the copy’s delete_version_after.`)
  }
}

/** Whether all that can be read of `from` is at `to` too, now: each version, in order, and the settings. */
export async function isCopy(kv: Kv, from: string, to: string): Promise<boolean> {
  if (!kv.v2) return same((await readSecret(kv, from)).data, (await readSecret(kv, to)).data)
  const [a, b] = await Promise.all([settings(kv, from), settings(kv, to)])
  const [old, made] = [readable(a), readable(b)]
  if (hasOnlyMetadata(a) !== hasOnlyMetadata(b)) return false
  if (old.length !== made.length || !same(carried(a), carried(b))) return false
  for (const [i, version] of old.entries()) {
    const [was, is] = await Promise.all([readSecret(kv, from, version), readSecret(kv, to, made[i])])
    if (!was.data || !same(was.data, is.data)) return false
  }
  return true
}

export const exists = async (kv: Kv, path: string) => !(await ifFree(at.metadata(kv, path)))

const settings = (kv: Kv, path: string): Promise<Metadata> => request<{ data: Metadata }>('GET', at.metadata(kv, path)).then((a) => a.data)

/** Whether no version was ever written. */
const hasOnlyMetadata = (about: Metadata) => about.current_version === 0

const defaultSettings = { custom_metadata: {}, max_versions: 0, cas_required: false, delete_version_after: '0s' }

const carried = ({ custom_metadata, max_versions, cas_required, delete_version_after, rotate_after, expires_at }: Metadata) => ({
  custom_metadata: custom_metadata ?? {},
  max_versions,
  cas_required,
  delete_version_after,
  ...(rotate_after && { rotate_after }),
  ...(expires_at && { expires_at }),
})

const expires = ({ versions }: Metadata, version: number | undefined) => version !== undefined && !!versions[version]?.deletion_time

const readable = ({ versions }: Metadata) =>
  Object.keys(versions)
    .map(Number)
    .filter((v) => !versions[v]?.destroyed && !isDeleted(versions[v]))
    .sort((a, b) => a - b)
