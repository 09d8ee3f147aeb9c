import { useQueries, useQuery } from '@tanstack/react-query'
import { read } from '../../../api/client'
import { limited } from '../../../api/limit'
import { allows, capabilities, mounts, useNamespace } from '../../../api/queries'
import { capital, Name } from '../../../kit'
import { policyLink, RecordLink } from '../../../kit/RecordLink'
import { policyPath } from '../../grant/grants'
import { levels } from '../../grant/policy'
import { grantOf } from './grantOf'

const mayBeGrant = (name: string) => levels.some((level) => name.startsWith(`${level}-`))

/** Returns the grants of the readable policies that "Give access" created. */
export function useGrantsOf(names: string[]) {
  const paths = names.filter(mayBeGrant).map(policyPath)
  const { data: granted } = useQuery({ ...capabilities(paths), enabled: paths.length > 0 })
  const engines = useQuery(mounts).data?.secret ?? {}
  const texts = useQueries({
    queries: names.map((name) => ({
      queryKey: ['policies', name, 'held'],
      queryFn: async ({ signal }: { signal: AbortSignal }) => (await limited(signal, () => read(policyPath(name), { signal }))).data.policy,
      enabled: allows(granted?.[policyPath(name)], 'read'),
    })),
  })
  return texts.map((text) => (text.isSuccess ? grantOf(text.data, engines) : undefined))
}

/** A link to a policy. One from "Give access" also says what it grants. */
export function HeldPolicy({ name }: { name: string }) {
  const namespace = useNamespace()
  const [grant] = useGrantsOf([name])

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
        <RecordLink path={policyPath(name)} namespace={namespace} link={policyLink(name)}>
          {name}
        </RecordLink>
      </span>
    </div>
  )
}
