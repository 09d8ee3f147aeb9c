import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { remove } from '../../api/client'
import { namespacePath } from '../../api/namespace'
import { useMay, useNamespace } from '../../api/queries'
import { Badge, Button, Confirm, Empty, Name, PageHead, Table } from '../../kit'
import { Loaded, Tabs } from '../../kit/parts'
import { EntityName } from '../identity/EntityName'
import { EnforcementForm } from './EnforcementForm'
import { called, enforcements, kinds, methods } from './factors'
import { MethodForm } from './MethodForm'

/** The page on which administrators manage second factors. */
export default function Factors() {
  return (
    <div>
      <PageHead title="Second factors" about="Additional proof of identity that users provide when they sign in." />
      <Tabs
        label="About second factors"
        tabs={[
          { id: 'methods', label: 'Methods', show: () => <Methods /> },
          { id: 'enforcements', label: 'Who needs one', show: () => <Enforcements /> },
        ]}
      />
    </div>
  )
}

function Methods() {
  const found = useQuery(methods)
  const may = useMay('identity/mfa/method/webauthn', 'update')
  return (
    <List
      found={found}
      id={(m) => m.id}
      name={called}
      at={(m) => `identity/mfa/method/${m.type}/${m.id}`}
      title="Methods"
      one="method"
      may={may}
      none="Start by creating a method: passkeys, or codes from an authenticator app."
      gone="Users can no longer sign in with this method. All passkeys or authenticator secrets that users enrolled in this method are deleted."
      columns={[
        { head: 'Kind', cell: (m) => kinds[m.type] ?? m.type },
        { head: 'Enrollment', cell: (m) => (m.enable_self_enrollment ? 'at the next sign-in' : 'by an administrator') },
      ]}
      form={(m, close) => <MethodForm method={m} onClose={close} />}
    />
  )
}

function Enforcements() {
  const found = useQuery(enforcements)
  const { data: known = [] } = useQuery(methods)
  const may = useMay('identity/mfa/login-enforcement/new', 'update')
  const count = (n: number, what: string) => n > 0 && <Badge key={what}>{`${n} ${what}`}</Badge>
  return (
    <List
      found={found}
      id={(e) => e.name}
      name={(e) => e.name}
      at={(e) => `identity/mfa/login-enforcement/${e.name}`}
      title="Who needs a second factor"
      one="rule"
      may={may}
      none={known.length ? 'Nobody needs a second factor.' : 'Create a method first.'}
      gone="Logins that match no other rule will need only the password."
      columns={[
        {
          head: 'Any of',
          cell: (e) =>
            e.mfa_method_ids
              .map((id) => known.find((m) => m.id === id))
              .map((m) => (m ? `${kinds[m.type]}: ${called(m)}` : 'deleted method'))
              .join(', '),
        },
        {
          head: 'For',
          cell: (e) => (
            <span className="row">
              {e.auth_method_types.map((t) => (
                <Badge key={t}>{t}</Badge>
              ))}
              {count(e.auth_method_accessors.length, 'auth methods')}
              {count(e.identity_group_ids.length, 'groups')}
              {e.identity_entity_ids.length === 1 ? (
                <Badge>
                  <EntityName id={e.identity_entity_ids[0]}>1 entity</EntityName>
                </Badge>
              ) : (
                count(e.identity_entity_ids.length, 'entities')
              )}
            </span>
          ),
        },
      ]}
      form={(e, close) => <EnforcementForm rule={e} onClose={close} />}
    />
  )
}

/** A table of things that are opened, created and deleted. One that a parent namespace owns can be changed only there. */
function List<T extends { namespace_path: string }>({
  found,
  id,
  name,
  at,
  title,
  one,
  may,
  none,
  gone,
  columns,
  form,
}: {
  found: { data: T[] | undefined; error: unknown; refetch: () => unknown }
  id: (it: T) => string
  name: (it: T) => string
  at: (it: T) => string
  title: string
  one: string
  may: boolean
  none: string
  gone: string
  columns: { head: string; cell: (it: T) => React.ReactNode }[]
  form: (it: T | undefined, close: () => void) => React.ReactNode
}) {
  const client = useQueryClient()
  const [editing, edit] = useState<T | 'new'>()
  const [ending, end] = useState<T>()
  const namespace = useNamespace()
  const isOwn = (it: T) => namespacePath(it.namespace_path) === namespace
  return (
    <Loaded of={found}>
      {(rows) => (
        <div className="card">
          <div className="card-head">
            <h2>{title}</h2>
            {may && (
              <Button small icon="plus" onPress={() => edit('new')} data-create>
                Add a {one}
              </Button>
            )}
          </div>
          <Table
            label={title}
            rows={rows}
            id={id}
            empty={
              <Empty icon="lock" title={`No ${one} yet`}>
                <p>{none}</p>
              </Empty>
            }
            columns={[
              {
                head: 'Name',
                cell: (it) =>
                  may && isOwn(it) ? (
                    <button type="button" className="link break" onClick={() => edit(it)}>
                      <Name>{name(it)}</Name>
                    </button>
                  ) : (
                    <span className="break">
                      <Name>{name(it)}</Name> {!isOwn(it) && <Badge>{`managed in ${namespacePath(it.namespace_path) || 'the root namespace'}`}</Badge>}
                    </span>
                  ),
              },
              ...columns,
              {
                head: 'Actions',
                hideHead: true,
                right: true,
                cell: (it) => may && isOwn(it) && <Button small look="quiet" icon="trash" aria-label={`Delete ${name(it)}`} onPress={() => end(it)} />,
              },
            ]}
          />
          {editing && form(editing === 'new' ? undefined : editing, () => edit(undefined))}
          {ending && (
            <Confirm
              title={`Delete ${name(ending)}?`}
              action="Delete"
              onClose={() => end(undefined)}
              run={(confirmed) => remove(at(ending), confirmed).then(() => client.invalidateQueries({ queryKey: ['mfa'] }))}
            >
              {gone}
            </Confirm>
          )}
        </div>
      )}
    </Loaded>
  )
}
