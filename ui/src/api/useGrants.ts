import { useQuery } from '@tanstack/react-query'
import { allows, type Capability, capabilities } from './queries'

export type May = (path: string, what: Capability) => boolean

/**
 * Returns a function that checks the token's capabilities on `paths` below a mount. Returns undefined until the capabilities
 * have loaded, so that a page chooses its tabs only once.
 */
export function useGrants(mount: string, paths: string[]): May | undefined {
  const { data, isPending } = useQuery(capabilities(paths.map((path) => mount + path)))
  return isPending ? undefined : (path, what) => allows(data?.[mount + path], what)
}
