import { useQuery, useQueryClient } from '@tanstack/react-query'
import { capabilities } from '../../api/queries'
import { at, type Data, type Kv } from './kv'
import { applyUpdate, type Update } from './update'

/** For a change on a secret's page. `apply` also refreshes the page, so that it shows what is stored even after a failure. */
export function useUpdate(kv: Kv, path: string, from: Data) {
  const client = useQueryClient()
  const apiPath = at.data(kv, path)
  const granted = useQuery(capabilities([apiPath])).data?.[apiPath]
  const refetch = () => client.invalidateQueries({ queryKey: ['kv', kv.mount] })

  async function apply(update: Update) {
    try {
      await applyUpdate(update)
    } catch (error) {
      void refetch()
      throw error
    }
    await refetch()
  }

  return { base: { kv, path, from, granted }, apply }
}
