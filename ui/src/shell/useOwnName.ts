import { useQuery } from '@tanstack/react-query'
import { read } from '../api/client'
import { useMay, useNamespace, useSession } from '../api/queries'
import { actorName } from '../pages/identity/actorName'
import { isGenerated, labelOf } from '../pages/identity/labels'

/** The name of the signed-in user. Their entity is in the token's namespace, whichever one the page is in. */
export function useOwnName() {
  const state = useSession()
  const who = state.kind === 'out' ? undefined : state.who
  const path = `identity/entity/id/${who?.entity}` as const
  const hasEntity = state.kind === 'in' && !!who?.entity

  // useMay checks only the page's namespace. Elsewhere, rely on the default policy, which grants this read.
  const isHome = useNamespace() === who?.home
  const mayReadHere = useMay(hasEntity && isHome ? path : '', 'read')
  const mayRead = isHome ? mayReadHere : !!who?.policies.includes('default')

  const { data: label } = useQuery({
    queryKey: ['identity', 'own label', path],
    queryFn: async ({ signal }) => labelOf((await read(path, { namespace: who?.home, signal })).data),
    enabled: hasEntity && mayRead,
    staleTime: Infinity,
    refetchOnWindowFocus: false,
    retry: false,
  })
  return label && !isGenerated(label) ? label : actorName({ displayName: who?.name, metadata: who?.metadata, path: who?.path })
}
