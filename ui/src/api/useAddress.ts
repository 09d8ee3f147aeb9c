import { useQuery } from '@tanstack/react-query'
import { sealStatus } from './queries'

/** The server's address, for links and commands that are used elsewhere. This page may be open through a port-forward. */
export function useAddress() {
  const { data } = useQuery({ ...sealStatus, select: (status) => status.public_address, refetchOnMount: false, refetchInterval: false })
  return data ?? location.origin
}

/** Whether only this computer can reach the address. */
export const isLoopback = (address: string) => /^((.+\.)?localhost|127(\.\d+){3}|\[::1\])$/.test(new URL(address).hostname)
