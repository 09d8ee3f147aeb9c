import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { reportOptions } from '../../../api/access'
import type { SysTokenInfo } from '../../../api/generated'
import { useSession } from '../../../api/queries'
import { Badge, Button, Confirm, Empty } from '../../../kit'
import { Card, Loaded } from '../../../kit/parts'
import { When } from '../../../kit/When'
import { FilteredTable } from '../../lists/FilteredTable'
import { Tags } from '../../lists/Tags'
import { entityIds, type Person } from './person'
import { useRights } from './rights'
import { findRights, findTokens, hasManyTokens, revokeRights, revokeToken } from './tokens'

/** Each lookup writes to the audit log, so a namespace with many tokens is searched only on request. */
export function Sessions({ person }: { person: Person }) {
  const mayFind = useRights(findRights)
  const [isRequested, setRequested] = useState(false)
  const found = useQuery({
    ...reportOptions,
    queryKey: ['tokens', 'of', person.label, entityIds(person.entity), isRequested],
    queryFn: async ({ signal }) => (!isRequested && (await hasManyTokens(signal)) ? null : findTokens(person, signal)),
    enabled: !!mayFind,
  })

  if (mayFind === false)
    return (
      <Card title="Sessions">
        <p className="muted">Your token may not list sessions.</p>
      </Card>
    )

  return (
    <Card
      title="Sessions"
      flush
      actions={
        found.data === null ? (
          <Button small icon="search" onPress={() => setRequested(true)}>
            Find sessions
          </Button>
        ) : (
          <Button small look="quiet" icon="refresh" aria-label="Refresh sessions" onPress={() => void found.refetch()} />
        )
      }
    >
      <Loaded of={found}>
        {(tokens) =>
          tokens ? <Tokens tokens={tokens} /> : <p className="card-body muted">Finding them checks every token in this namespace, which can take a while.</p>
        }
      </Loaded>
    </Card>
  )
}

function Tokens({ tokens }: { tokens: SysTokenInfo[] }) {
  const client = useQueryClient()
  const state = useSession()
  const mayRevoke = useRights(revokeRights)
  const [revoking, setRevoking] = useState<string>()

  function action({ accessor }: SysTokenInfo) {
    if (state.kind !== 'out' && state.who.accessor === accessor) return <Badge>this session</Badge>
    return (
      mayRevoke && (
        <Button small look="quiet" onPress={() => setRevoking(accessor)}>
          Revoke
        </Button>
      )
    )
  }

  return (
    <>
      <FilteredTable
        label="Sessions"
        one="session"
        rows={tokens.toSorted((a, b) => b.creation_time - a.creation_time)}
        id={(token) => token.accessor}
        text={(token) => [token.accessor, token.path, ...token.policies].join(' ')}
        empty={
          <Empty icon="clock" title="No sessions found">
            <p>Batch tokens cannot be listed.</p>
          </Empty>
        }
        columns={[
          { head: 'Started', cell: (token) => <When at={token.issue_time} /> },
          { head: 'From', cell: (token) => <span className="break">{token.path.replace(/^auth\/|\/login(\/.*)?$/g, '')}</span> },
          { head: 'Token policies', cell: (token) => <Tags values={token.policies} /> },
          { head: 'Expires', cell: (token) => (token.expire_time ? <When at={token.expire_time} /> : 'never') },
          { head: 'Actions', hideHead: true, right: true, cell: action },
        ]}
      />
      {revoking && (
        <Confirm
          title="Revoke this session?"
          action="Revoke"
          run={(confirmed) => revokeToken(revoking, confirmed).then(() => client.invalidateQueries({ queryKey: ['tokens'] }))}
          onClose={() => setRevoking(undefined)}
        >
          Its child tokens and leases are revoked too. The person can sign in again.
        </Confirm>
      )}
    </>
  )
}
