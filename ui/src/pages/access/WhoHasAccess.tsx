import { useQuery } from '@tanstack/react-query'
import { Badge, counted, Name, Note } from '../../kit'
import { Card, Loaded } from '../../kit/parts'
import { Omissions, Reload, Warnings } from '../../kit/report'
import { FilteredTable } from '../lists/FilteredTable'
import { GrantRules } from './GrantRules'
import { HolderName } from './HolderName'
import type { Kind } from './holders'
import { levelOf, limitsOf, listed } from './levels'
import type { Principal } from './principals'
import { type Actions, accessList } from './reports'
import './access.css'

const plurals: Partial<Record<Kind, string>> = { person: 'people', entity: 'entities' }

function summarize(principals: Principal[]) {
  const byKind = Map.groupBy(principals, (principal) => principal.kind)
  return listed([...byKind].map(([kind, { length }]) => counted(length, kind, plurals[kind]))) || 'Nobody found'
}

/** Everyone with access to a path. With several actions, which must be those on a secret, it says who is a viewer or an editor. */
export function WhoHasAccess({ actions }: { actions: Actions }) {
  const report = useQuery(accessList(actions))
  return (
    <Card title="Who has access" flush actions={<Reload of={report} />}>
      <Loaded of={report}>
        {({ principals, sources, path, capability, isOpen, isTruncated, warnings, omissions }) => (
          <>
            <div className="card-body">
              <p className="muted break" role="status">
                {summarize(principals)} with {capability ? `${capability} on` : 'access to'}{' '}
                <code>
                  <Name>{path}</Name>
                </code>
              </p>
              {isOpen && <Note>This path is accessible without a policy. The list shows only the access that policies grant.</Note>}
              {isTruncated && <Note kind="warn">This list is incomplete. Others have access too, and those listed may have more than it shows.</Note>}
              <Warnings of={warnings} />
            </div>
            {principals.length > 0 && (
              <div className="principals">
                <FilteredTable
                  label="Who has access"
                  one="row"
                  filterLabel="Filter people and applications"
                  rows={principals}
                  id={(row) => row.id}
                  text={(row) => `${row.label} ${row.kind}`}
                  columns={[
                    { head: 'Name', cell: (row) => <PrincipalName {...row} /> },
                    { head: 'Access', cell: (row) => <Level {...row} isOneAction={!!capability} /> },
                    { head: 'Rules', hideHead: true, cell: (row) => <GrantRules summary="Rules" label={`Rules for ${row.label}`} grants={row.grants} /> },
                  ]}
                />
              </div>
            )}
            <div className="card-body">
              {sources.length > 0 && <GrantRules summary="Policies and groups that give access" label="Policies and groups" grants={sources} />}
              <div className="small">
                <Omissions of={capability ? omissions : [`It checks who can ${listed(Object.keys(actions))}.`, ...omissions]} warnings={warnings} />
              </div>
            </div>
          </>
        )}
      </Loaded>
    </Card>
  )
}

function PrincipalName({ holder, kind, grants }: Principal) {
  // Under each condition, a role can admit other subjects.
  const subjects = [...new Set(grants.filter((grant) => grant.kind === 'role' && grant.path === holder.path).flatMap((grant) => grant.subjects ?? []))]
  return (
    <>
      <HolderName holder={{ ...holder, subjects }} kind={kind} />
      {kind === 'role' && <div className="small muted">anyone who may use it</div>}
      {kind === 'group' && <div className="small muted">all members, listed here or not</div>}
    </>
  )
}

function Level({ grants, kind, isOneAction }: Principal & { isOneAction: boolean }) {
  const { level, extra } = isOneAction ? { level: 'Allowed', extra: undefined } : levelOf(grants)
  const notes = [...(extra ? [extra] : []), ...limitsOf(grants, kind === 'token')]
  return (
    <div className="break">
      <Badge kind={level === 'Viewer' || isOneAction ? undefined : 'accent'}>{level}</Badge>
      {notes.map((note) => (
        <div key={note} className="small muted">
          <Name>{note}</Name>
        </div>
      ))}
    </div>
  )
}
