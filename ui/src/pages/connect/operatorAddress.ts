import { useQuery } from '@tanstack/react-query'
import { sealStatus } from '../../api/queries'
import { isLoopback } from '../../api/useAddress'

/**
 * The address at which the operator reaches this cluster. The server does not know its Kubernetes Service, so this proposes the address
 * that the user last gave, or else the page's own. It proposes none through a port-forward, or if a public listener may serve the page.
 */
export function useOperatorAddress() {
  const { data: status } = useQuery({ ...sealStatus, refetchOnMount: false, refetchInterval: false })
  const key = `strongroom.operator-address.${status?.cluster_id}` // port-forwards to different clusters share an origin
  const isDirect = !isLoopback(location.origin) && !status?.public_address

  return {
    proposed: localStorage.getItem(key) ?? (isDirect ? location.origin : ''),
    remember: (address: string) => localStorage.setItem(key, address),
  }
}
