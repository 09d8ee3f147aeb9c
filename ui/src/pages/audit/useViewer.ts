import { useQuery } from '@tanstack/react-query'
import { browserId } from '../../api/browserId'
import { read } from '../../api/client'
import { useSession } from '../../api/queries'
import { session } from '../../api/session'
import type { Viewer } from './browsing'

/** What identifies this session's requests in the log. */
export function useViewer() {
  const state = useSession()
  return useQuery({
    queryKey: ['audit', 'viewer', state.kind !== 'out' && state.who.accessor],
    queryFn: async ({ signal }): Promise<Viewer> => {
      const { data } = await read('auth/token/lookup-self', { namespace: session.home(), signal })
      const { entity_id, display_name, issue_time, policies } = data // the rest includes the token
      return { browser: browserId(), token: { entity_id, display_name, issue_time, policies } }
    },
    staleTime: Infinity,
    retry: false,
  })
}
