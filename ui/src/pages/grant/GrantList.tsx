import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { reportOptions } from '../../api/access'
import { useMay } from '../../api/queries'
import { Badge, Button, Confirm, capital, Icon, Name, Note } from '../../kit'
import { Loaded } from '../../kit/parts'
import { whoMay } from './effect'
import { findGrants, type Grant, type Grantee, type GrantPolicy, granteePath, removeAccess } from './grants'
import type { Target } from './policy'

/** With more people and groups, only those in the access report are read at first. It omits anyone who is disabled or denied. */
const maxReads = 200

interface Props {
  target: Target
  grantees: Grantee[]
  policies: GrantPolicy[]
  onRemove: (write: () => Promise<Grantee>) => Promise<void>
}

export function GrantList({ target, grantees, policies, onRemove }: Props) {
  const [readAll, setReadAll] = useState(grantees.length <= maxReads)
  const [removing, setRemoving] = useState<Grant>()
  const found = useQuery({
    ...reportOptions,
    placeholderData: keepPreviousData,
    queryKey: ['grants', target, 'list', policies, grantees, readAll],
    queryFn: async (context) => {
      if (policies.length === 0) return { grants: [], complete: true }

      const report = readAll ? [] : await whoMay(target, 'read', context)
      const holders = report?.filter((row) => row.rules.some((rule) => policies.some(({ name }) => name === rule.policy)))
      const paths = new Set(holders?.map((row) => row.path))
      const candidates = grantees.filter((grantee) => readAll || paths.has(granteePath(grantee)))

      const { grants, checked } = await findGrants(policies, candidates, context.signal)
      return { grants, complete: checked === grantees.length }
    },
  })

  return (
    <section className="stack-s grant-list">
      <h3>Given here</h3>
      <Loaded of={found}>
        {({ grants, complete }) => (
          <>
            {grants.length > 0 && (
              <ul aria-label="Given here">
                {grants.map((grant) => (
                  <GrantRow key={`${grant.grantee.id} ${grant.policy.name}`} {...grant} onRemove={() => setRemoving(grant)} />
                ))}
              </ul>
            )}
            {grants.length === 0 && complete && <p>Nobody yet.</p>}
            {!complete && (
              <Note>
                <div className="spread">
                  <p>This list may be incomplete, because some people or groups {readAll ? 'could not be read' : 'were not checked'}.</p>
                  <Button small busy={found.isFetching} onPress={() => (readAll ? void found.refetch() : setReadAll(true))}>
                    Check all
                  </Button>
                </div>
              </Note>
            )}
          </>
        )}
      </Loaded>
      <p className="small muted">Parent folders and other policies can give access too.</p>
      {removing && (
        <Confirm
          title={`Remove access for ${removing.grantee.label}?`}
          action="Remove access"
          run={(confirmed) => onRemove(() => removeAccess(removing, confirmed))}
          onClose={() => setRemoving(undefined)}
        >
          <p className="break">
            This unassigns <code>{removing.policy.name}</code>, also in open sessions. The policy itself is kept.
          </p>
        </Confirm>
      )}
    </section>
  )
}

function GrantRow({ grantee, policy, onRemove }: Grant & { onRemove: () => void }) {
  const mayRemove = useMay(granteePath(grantee), 'update')
  return (
    <li>
      <Icon name={grantee.of === 'group' ? 'people' : 'user'} />
      <span className="grow break">
        <Name>{grantee.label}</Name>
      </span>
      {policy.modified ? <Badge kind="warn">Modified policy</Badge> : <Badge>{capital(policy.level)}</Badge>}
      {mayRemove && <Button look="quiet" small icon="trash" aria-label={`Remove access for ${grantee.label}`} onPress={onRemove} />}
    </li>
  )
}
