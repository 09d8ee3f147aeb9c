import { useQuery } from '@tanstack/react-query'
import { allows, type Capability, capabilities } from './queries'

export type May = (path: string, what: Capability) => boolean

/** Tells what the token may do at several paths below a mount. Undefined while that loads, so that a page can choose its tabs once. */
export function useGrants(mount: string, paths: string[]): May | undefined {
  const { data, isPending } = useQuery(capabilities(paths.map((path) => mount + path)))
  return isPending ? undefined : (path, what) => allows(data?.[mount + path], what)
}
