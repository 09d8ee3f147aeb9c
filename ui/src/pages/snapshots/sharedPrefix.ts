import { ApiError } from '../../api/errors'
import type { Guard } from '../../kit/guard'

/** Saves a schedule. If another cluster uses its prefix, asks the user before it insists. */
export async function confirmIfShared<T>(guard: Guard, save: (consent: { allow_shared_prefix?: true }) => Promise<T>): Promise<T> {
  try {
    return await save({})
  } catch (e) {
    const isShared = e instanceof ApiError && e.message.includes('allow_shared_prefix')
    if (!isShared) throw e
  }

  await guard.confirm({
    title: 'Share this location with another cluster?',
    text: 'Another cluster has snapshots here. If both use it, neither can be restored without its cluster ID. To avoid that, cancel and choose another prefix or directory.',
    action: 'Share the location',
  })
  return save({ allow_shared_prefix: true })
}
