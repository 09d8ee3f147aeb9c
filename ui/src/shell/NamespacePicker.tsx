import { useQuery } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { read } from '../api/client'
import { isWithin, parentsOf } from '../api/namespace'
import { useNamespace, useSession } from '../api/queries'
import { Icon, Menu } from '../kit'

/** Shows the current namespace, and offers those that the token can enter. It is hidden if there is only the root. */
export function NamespacePicker() {
  const here = useNamespace()
  const state = useSession()
  const navigate = useNavigate()
  const { data } = useQuery({
    queryKey: ['namespaces', here],
    queryFn: async () => (await read('sys/internal/ui/namespaces')).data.keys,
    staleTime: 60_000,
  })
  if (state.kind === 'out' || (!here && !data?.length)) return null
  const go = (path: string) => {
    const to = location.pathname.startsWith('/ui/recover') ? '/recover' : '/secrets' // leaving Recover would unload the snapshot
    void navigate({ to, search: { namespace: path || undefined } })
  }
  const { home } = state.who
  const above = isWithin(here, home) ? parentsOf(here).filter((p) => isWithin(p, home)) : [home]
  const entries = [
    ...above.map((p) => ({ label: `Up to ${p || 'root'}`, icon: 'up' as const, run: () => go(p) })),
    ...(data ?? []).map((k) => ({ label: k.replace(/\/$/, ''), run: () => go((here ? `${here}/${k}` : k).replace(/\/$/, '')) })),
  ]
  return (
    <Menu label="Namespace" look="quiet" entries={entries}>
      <Icon name="folder" />
      {/* The root namespace's name is hidden, because the root token beside it has the same name. */}
      <span className={here ? 'visually-hidden' : 'account-name user-name'}>Namespace </span>
      <span className={here ? 'account-name' : 'visually-hidden'}>{here || 'root'}</span>
    </Menu>
  )
}
