import { useQuery } from '@tanstack/react-query'
import { allows, capabilities } from '../../api/queries'
import { settings } from '../auth/methods'
import { isOpenEnded, mayAdmit, rolePath, type Source } from './application'
import { useRoles } from './useApplication'

const path = rolePath({ mount: 'kubernetes', role: 'apps' })

/** Whether the role of `vault operator setup` lets a Kubernetes namespace read the secret. */
export function useAppsRole(source: Source, namespace: string): 'loading' | 'missing' | 'refuses' | 'unchecked' | 'allows' {
  const granted = useQuery(capabilities([path]))
  const stored = useQuery({ ...settings(path), enabled: allows(granted.data?.[path], 'read') })
  const { roles, loading, complete } = useRoles(source)
  if (granted.isPending || stored.isLoading) return 'loading'

  if (stored.data === null) return 'missing'
  if (stored.data && stored.data.audience !== 'strongroom-apps') return 'refuses'

  if (loading) return 'loading'
  const listed = roles.find((role) => rolePath(role) === path)
  if (!listed) return complete ? 'refuses' : 'unchecked'

  const subjects = listed.subjects.filter((subject) => mayAdmit(subject, { namespace, serviceAccount: 'default' }))
  if (subjects.length === 0 || listed.hasOtherConditions) return 'refuses'
  return stored.data && !subjects.every(isOpenEnded) ? 'allows' : 'unchecked'
}
