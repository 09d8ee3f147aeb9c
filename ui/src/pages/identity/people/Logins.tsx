import { useIsFetching, useQuery, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import type { MfaapiEnforcementInfo, MfaapiMethodInfo } from '../../../api/generated'
import { useMay, useNamespace } from '../../../api/queries'
import { Badge, Button, Confirm, Name, Table } from '../../../kit'
import { Card } from '../../../kit/parts'
import { RecordLink } from '../../../kit/RecordLink'
import { methods } from '../../factors/factors'
import { one } from '../identity'
import { effectiveRules, enforceRights, requireFactor } from './enforce'
import { hasPassword, type Login, mountName, type Person, username, userPath } from './person'
import { useRights } from './rights'
import { dependsOnGroups, rulesByLogin } from './rules'
import { userOf } from './users'
import '../../lists/lists.css'

/** Enforcements apply to logins, so each login says whether it needs a second factor. */
export function Logins({ person, offersFactor }: { person: Person; offersFactor: boolean }) {
  const client = useQueryClient()
  const [isAsking, setAsking] = useState(false)
  const { entity } = person
  const mayEnforce = useRights(enforceRights(entity?.id ?? 'new'))
  const mayListRules = useRights([['identity/mfa/login-enforcement', 'list']])
  const found = useQuery({ ...effectiveRules, enabled: !!mayListRules })

  // A cached copy of the rules or the entity may predate the rule that requires the factor.
  const isEntityLoading = useIsFetching({ queryKey: one('entity', entity?.id ?? '').queryKey }) > 0
  const isKnown = found.isSuccess && found.isFetchedAfterMount && !isEntityLoading
  const isLoading = mayListRules === undefined || found.isFetching || isEntityLoading

  const matched = isKnown ? rulesByLogin(person, found.data.rules) : []
  const canRequire = offersFactor && entity && mayEnforce && matched.some(({ rules }) => rules.length === 0)

  function requirement(login: Login) {
    if (!isKnown) return <span className="muted">{isLoading ? '…' : 'Unknown: the rules could not be read'}</span>

    const rules = matched.find((match) => match.login === login)?.rules
    if (!rules) return <span className="muted">Does not apply</span>
    if (rules.length > 0) return <Required rules={rules} />
    if (dependsOnGroups(login, found.data.rules)) return <span className="muted">Depends on their groups at sign-in</span>
    if (!found.data.isComplete) return <span className="muted">Only if a parent namespace requires it</span>
    return <Badge>Not required</Badge>
  }

  return (
    <Card
      title="Logins"
      flush
      actions={
        canRequire && (
          <Button small icon="lock" onPress={() => setAsking(true)}>
            Require a second factor
          </Button>
        )
      }
    >
      <Table
        label="Logins"
        rows={person.logins}
        id={(login) => login.mount_accessor}
        empty={<p className="card-body muted">No logins. Add an alias in Settings.</p>}
        columns={[
          {
            head: 'Name',
            cell: (login) =>
              hasPassword(login) ? (
                <UserLink login={login} />
              ) : (
                <span className="break">
                  <Name>{login.name}</Name>
                </span>
              ),
          },
          { head: 'Auth method', cell: mountName },
          { head: 'Second factor', cell: requirement },
        ]}
      />
      {matched.some(({ rules }) => rules.length > 0) && (
        <p className="list-bar small muted">Only they can see whether they have enrolled a factor, on their account page.</p>
      )}
      {isAsking && entity && (
        <Confirm
          title={`Require a second factor of ${person.label}?`}
          action="Require"
          look="primary"
          run={() => requireFactor(client, entity.id).then(() => client.invalidateQueries({ queryKey: ['mfa'] }))}
          onClose={() => setAsking(false)}
        >
          All their logins will need a code from an authenticator app, which they set up at their next sign-in. Current sessions stay valid.
        </Confirm>
      )}
    </Card>
  )
}

function UserLink({ login }: { login: Login }) {
  const namespace = useNamespace()
  const { data, isFetchedAfterMount } = useQuery(userOf(login))
  const params = { mount: mountName(login), of: 'users', name: username(login) }

  return (
    <span className="row break">
      <RecordLink path={userPath(login)} namespace={namespace} link={data ? { to: '/auth/$mount/$of/edit/$name', params } : undefined}>
        <Name>{login.name}</Name>
      </RecordLink>
      {data === null && isFetchedAfterMount && <Badge kind="warn">no such user</Badge>}
    </span>
  )
}

function describeMethod(method: MfaapiMethodInfo) {
  const kind = method.type === 'totp' ? 'authenticator app' : 'passkey'
  return method.enable_self_enrollment ? kind : `${kind} (no self-enrollment)`
}

function Required({ rules }: { rules: MfaapiEnforcementInfo[] }) {
  const { data = [] } = useQuery({ ...methods, enabled: useMay('identity/mfa/method', 'list') })
  const choices = rules.map((rule) =>
    data
      .filter((method) => rule.mfa_method_ids.includes(method.id))
      .map(describeMethod)
      .join(' or '),
  )

  return (
    <span className="row">
      <Badge kind="good">Required</Badge>
      <span className="muted">{[...new Set(choices.filter(Boolean))].join(', and ')}</span>
    </span>
  )
}
