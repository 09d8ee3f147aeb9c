import { Confirm, toast } from '../../kit'
import { visible } from '../../kit/visible'
import type { Data, Kv } from './kv'
import { SecretChanged, withoutKey } from './update'
import { useUpdate } from './useUpdate'

/** Removes one key from the secret that was `start` when the user chose it. */
export function RemoveKey({ kv, path, name, start, onClose }: { kv: Kv; path: string; name: string; start: Data; onClose: () => void }) {
  const { base, apply } = useUpdate(kv, path, start)

  async function remove() {
    try {
      await apply(withoutKey(base, name))
    } catch (error) {
      if (!(error instanceof SecretChanged)) throw error
      throw new Error(`Someone ${error.current.data ? 'changed' : 'deleted'} this secret, so nothing was removed. Cancel to see what is stored now.`)
    }
    toast(`Key ${visible(name)} removed.`)
  }

  return (
    <Confirm title={`Remove the key ${name}?`} action="Remove" typed={kv.v2 ? undefined : name} waits run={remove} onClose={onClose}>
      Applications that need this key will fail.{' '}
      {kv.v2
        ? 'This saves a new version without the key. Earlier versions keep its value until they are destroyed or exceed the version limit.'
        : 'This engine keeps no versions, so you cannot undo this.'}
    </Confirm>
  )
}
