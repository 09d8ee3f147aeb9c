import { useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'
import { read } from '../../api/client'
import { isForbidden } from '../../api/errors'
import { limited } from '../../api/limit'
import { allows, capabilities } from '../../api/queries'
import { Badge, counted, Name } from '../../kit'
import { denies, type PathSummary, summarizePaths } from './pathSummary'

const maxShown = 3

/** The first paths of a policy, for its row. The query is separate from the editor's, which must not start from an older copy. */
export function PolicyPaths({ name }: { name: string }) {
  const path = `sys/policies/acl/${name}` as const
  const granted = useQuery(capabilities([path]))
  const denied = granted.isSuccess && !allows(granted.data[path], 'read')
  const { data: text, error } = useQuery({
    queryKey: ['policies', name, 'summary'],
    queryFn: async ({ signal }) => (await limited(signal, () => read(path, { signal }))).data.policy,
    enabled: !granted.isPending && !denied,
    refetchOnWindowFocus: false,
    retry: false,
  })
  const paths = useMemo(() => summarizePaths(text ?? ''), [text])

  if (denied || isForbidden(error)) return <span className="muted">You may not read this policy</span>
  if (error) return <Badge kind="warn">failed to load</Badge>
  if (text === undefined) return <span className="muted">…</span>
  if (!paths) return <span className="muted">Open the policy to see its paths</span>
  if (paths.length === 0) return <span className="muted">No rules</span>

  return (
    <div className="break">
      {paths.slice(0, maxShown).map((rule) => (
        <div key={rule.path}>
          <code>
            <Name>{rule.path}</Name>
          </code>{' '}
          <Effect rule={rule} />
        </div>
      ))}
      {paths.length > maxShown && <div className="small muted">and {counted(paths.length - maxShown, 'more path')}</div>}
    </div>
  )
}

function Effect({ rule }: { rule: PathSummary }) {
  if (denies(rule)) return <Badge kind="bad">deny</Badge>
  if (!rule.capabilities) return <Badge kind="warn">may allow or deny</Badge>
  return <span className="small muted">{rule.capabilities.join(', ') || 'grants nothing'}</span>
}
