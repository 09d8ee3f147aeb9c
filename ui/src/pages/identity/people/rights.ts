import { type QueryClient, useQuery } from '@tanstack/react-query'
import { allows, capabilities, type Need } from '../../../api/queries'

export type Right = [path: string, ...needs: Need[]]

const grantsFor = (rights: Right[]) => capabilities(rights.map(([path]) => path))

/** Whether the token has all the rights: undefined until that is known. */
export function useRights(rights: Right[]) {
  const { data } = useQuery({ ...grantsFor(rights), enabled: rights.length > 0 })
  if (rights.length === 0) return true
  return data && rights.every(([path, ...needs]) => allows(data[path], ...needs))
}

/** Checks rights that depend on a form's input, before the first write. */
export async function requireRights(client: QueryClient, rights: Right[]) {
  if (rights.length === 0) return

  const granted = await client.fetchQuery({ ...grantsFor(rights), staleTime: 0 })
  for (const [path, ...needs] of rights) {
    if (!allows(granted[path], ...needs)) throw new Error(`Your token needs ${needs.join(' and ')} on ${path}.`)
  }
}
