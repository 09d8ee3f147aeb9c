import './UsedBy.css'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { accessReview } from '../../api/access'
import { useNamespace } from '../../api/queries'
import { Badge, Button, counted } from '../../kit'
import { Card } from '../../kit/parts'
import { HolderName } from '../access/HolderName'
import { useMayReview } from '../access/Review'
import { policyHolders } from './holders'
import { isBuiltIn, reviewedUse } from './usage'

const maxFindings = 1000
const holdersInRow = 3
const holdersPerPage = 24

type Usage = ReturnType<typeof useUsage>

/** Finds the holders of these policies. One access review runs for all of them, and only if one has no known holder. */
export function useUsage(policies: string[]) {
  const [readAll, setReadAll] = useState(false)
  const scan = useQuery(policyHolders(readAll))
  const holdersOf = (policy: string) => scan.data?.byPolicy.get(policy) ?? []

  const mayReview = useMayReview()
  const inDoubt = policies.some((policy) => !isBuiltIn(policy) && holdersOf(policy).length === 0)
  const report = accessReview(maxFindings)
  // The key has the names, because a review says nothing about a policy that was created after it.
  const review = useQuery({ ...report, queryKey: [...report.queryKey, ...policies], enabled: mayReview && inDoubt && !scan.isPending })

  return {
    holdersOf,
    review: review.data,
    loading: scan.isFetching || review.isFetching,
    incomplete: scan.isError || review.isError || !!scan.data?.incomplete,
    deferred: scan.data?.deferred ?? 0,
    readAll: () => setReadAll(true),
    retry: () => {
      void scan.refetch()
      if (review.isError) void review.refetch()
    },
  }
}

/** The first holders of a policy, or what is known without them. */
export function UsageSummary({ policy, usage }: { policy: string; usage: Usage }) {
  if (policy === 'default') return <span className="muted">Every token, unless it opts out</span>
  if (policy === 'root') return <span className="muted">Root tokens</span>

  // A person can have a policy through both a login and an entity.
  const holders = [...new Map(usage.holdersOf(policy).map((holder) => [`${holder.noun} ${holder.label}`, holder])).values()]
  if (holders.length === 0) return <WithoutHolders policy={policy} usage={usage} />

  return (
    <div className="break">
      {holders.slice(0, holdersInRow).map(({ path, label, noun }) => (
        <div key={path}>
          {label} <span className="small muted">{noun}</span>
        </div>
      ))}
      {holders.length > holdersInRow && <div className="small muted">and {(holders.length - holdersInRow).toLocaleString('en')} more</div>}
    </div>
  )
}

function WithoutHolders({ policy, usage }: { policy: string; usage: Usage }) {
  if (usage.loading) return <span className="muted">…</span>

  const use = reviewedUse(policy, usage.review)
  if (use === 'unused') return <Badge>unused</Badge>
  return <span className="muted">{use === 'used' ? 'In use' : 'Unknown'}</span>
}

/** Offers to complete a check that was deferred or failed. */
export function UsageStatus({ usage }: { usage: Usage }) {
  if (usage.deferred > 0) {
    return (
      <div className="row small muted">
        Finding who uses a policy reads {counted(usage.deferred, 'record')}.
        <Button small onPress={usage.readAll}>
          Find who
        </Button>
      </div>
    )
  }

  if (usage.incomplete) {
    return (
      <div className="row small muted">
        <Badge kind="warn">incomplete</Badge> Some people, groups, roles or tokens could not be checked.
        <Button small busy={usage.loading} onPress={usage.retry}>
          Check again
        </Button>
      </div>
    )
  }

  return null
}

/** Names the kinds of holders that the check omits. */
export function UsageLimits({ usage }: { usage: Usage }) {
  return (
    <p className="small muted">
      Only people, groups and roles that you may read are named, and no token roles that match by glob.{' '}
      {usage.review ? '“In use” and “unused” also count service tokens, but not batch tokens.' : 'Tokens are not checked.'}
    </p>
  )
}

/** All holders of a policy, for its page. */
export function UsedBy({ policy }: { policy: string }) {
  const namespace = useNamespace()
  const usage = useUsage([policy])
  const [limit, setLimit] = useState(holdersPerPage)
  const holders = isBuiltIn(policy) ? [] : usage.holdersOf(policy)

  return (
    <div className="used-by">
      <Card title="Used by">
        {holders.length > 0 ? (
          <ul aria-label="Used by">
            {holders.slice(0, limit).map((holder) => (
              <li key={holder.path}>
                <HolderName holder={{ ...holder, namespace }} />
              </li>
            ))}
          </ul>
        ) : (
          <div>
            <UsageSummary policy={policy} usage={usage} />
          </div>
        )}
        {holders.length > limit && (
          <div className="row small muted">
            Showing {limit} of {holders.length.toLocaleString('en')}
            <Button small onPress={() => setLimit(limit + holdersPerPage)}>
              Show more
            </Button>
          </div>
        )}
        {!isBuiltIn(policy) && <UsageStatus usage={usage} />}
        {!isBuiltIn(policy) && <UsageLimits usage={usage} />}
      </Card>
    </div>
  )
}
