import { useQuery } from '@tanstack/react-query'
import type { ReactNode } from 'react'
import { read } from '../../api/client'
import { limited } from '../../api/limit'
import { useMay } from '../../api/queries'
import { Name } from '../../kit'
import { isGenerated, labelOf } from './labels'

/** The label of an entity in the current namespace, by ID or stored name. It shows `children` if the entity cannot be read. */
export function EntityName({ id, name, children }: { id?: string; name?: string; children?: ReactNode }) {
  const path = id ? (`identity/entity/id/${id}` as const) : (`identity/entity/name/${name}` as const)
  const mayRead = useMay(id || name ? path : '', 'read')
  const { data } = useQuery({
    queryKey: ['identity', 'label', path],
    queryFn: async ({ signal }) => labelOf((await limited(signal, () => read(path, { signal }))).data),
    enabled: mayRead,
    staleTime: 60_000,
    refetchOnWindowFocus: false,
    retry: false,
  })
  return mayRead && data && !isGenerated(data) ? <Name>{data}</Name> : children
}
