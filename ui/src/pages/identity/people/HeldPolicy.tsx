import { useQuery } from '@tanstack/react-query'
import { read } from '../../../api/client'
import { limited } from '../../../api/limit'
import { mounts, useMay, useNamespace } from '../../../api/queries'
import { capital, Name } from '../../../kit'
import { policyLink, RecordLink } from '../../../kit/RecordLink'
import { levels } from '../../grant/policy'
import { grantOf } from './grantOf'

/** A link to a policy. One from "Give access" also says what it grants. */
export function HeldPolicy({ name }: { name: string }) {
  const namespace = useNamespace()
  const path = `sys/policies/acl/${name}` as const
  const mayRead = useMay(path, 'read')
  const engines = useQuery(mounts).data?.secret ?? {}
  const text = useQuery({
    queryKey: ['policies', name, 'held'],
    queryFn: async ({ signal }) => (await limited(signal, () => read(path, { signal }))).data.policy,
    enabled: mayRead && levels.some((level) => name.startsWith(`${level}-`)),
  })
  const grant = text.isSuccess ? grantOf(text.data, engines) : undefined

  return (
    <div className="break">
      {grant && (
        <div>
          {capital(grant.level)} of{' '}
          <code>
            <Name>{grant.path}</Name>
          </code>
        </div>
      )}
      <span className={grant && 'small muted'}>
        <RecordLink path={path} namespace={namespace} link={policyLink(name)}>
          {name}
        </RecordLink>
      </span>
    </div>
  )
}
