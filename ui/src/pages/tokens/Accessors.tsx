import { useState } from 'react'
import { explain } from '../../api/errors'
import { Badge, Button, type Column, capital, counted, Note, SearchField, Table, TextField } from '../../kit'
import { Loaded } from '../../kit/parts'
import { When } from '../../kit/When'
import { Tags } from '../lists/Tags'
import { TokenName } from './TokenName'
import { policiesOf } from './tokens'
import { type TokenRow, useTokenSearch } from './useTokenSearch'

type Search = ReturnType<typeof useTokenSearch>

const details: Column<TokenRow>[] = [
  {
    head: 'Name',
    cell: ({ token, owner }) =>
      token ? (
        <div className="break">
          <TokenName token={token} owner={owner} />
        </div>
      ) : (
        <Badge kind="warn">failed to load</Badge>
      ),
  },
  { head: 'Policies', cell: ({ token }) => token && <Tags values={policiesOf(token)} /> },
  { head: 'Expires', cell: ({ token }) => token && (token.expire_time ? <When at={token.expire_time} /> : 'never') },
]

/** The service tokens of the namespace, filtered by name and policy. */
export function Accessors({ mayLookUp, onOpen }: { mayLookUp: boolean; onOpen: (accessor: string) => void }) {
  const [name, setName] = useState('')
  const [policy, setPolicy] = useState('')
  const search = useTokenSearch(name.trim(), policy.trim(), mayLookUp)
  const open = ({ accessor }: TokenRow) => (
    <button type="button" className="link mono" onClick={() => onOpen(accessor)}>
      {accessor}
    </button>
  )
  return (
    <div className="stack">
      {!mayLookUp && <Note>Your token may not look up other tokens, so their names and policies are hidden.</Note>}
      <Failures {...search} />
      <Loaded of={search.query}>
        {() => (
          <div className="card">
            <div className="list-bar">
              <SearchField label={mayLookUp ? 'Filter by name or accessor' : 'Filter by accessor'} value={name} onChange={setName} />
              {mayLookUp && <TextField label="Filter by policy" hideLabel placeholder="Filter by policy" value={policy} onChange={setPolicy} />}
            </div>
            {search.rows.length > 0 && (
              <Table label="Tokens" rows={search.rows} id={(row) => row.accessor} columns={[...(mayLookUp ? details : []), { head: 'Accessor', cell: open }]} />
            )}
            <div className="list-bar">
              <span className="small muted" role="status">
                {status(search, (name + policy).trim() !== '')}
              </span>
              {(search.matches > search.rows.length || search.query.hasNextPage) && (
                <Button small busy={search.searching} onPress={search.more}>
                  {search.matches > search.rows.length ? 'Show more' : 'Keep searching'}
                </Button>
              )}
            </div>
          </div>
        )}
      </Loaded>
    </div>
  )
}

function Failures({ failed, ownersError, retry, searching }: Search) {
  const error = failed[0]?.error ?? ownersError
  if (!error) return null
  return (
    <Note kind="warn">
      <div className="spread">
        <span>
          The result is incomplete: {failed.length > 0 ? counted(failed.length, 'token') : 'the names of entities'} could not be read.{' '}
          {capital(explain(error).what)}
        </span>
        <Button small busy={searching} onPress={retry}>
          Try again
        </Button>
      </div>
    </Note>
  )
}

function status({ query, rows, matches, read, failed, searching }: Search, filtered: boolean) {
  const checked = counted(read - failed.length, 'token')
  if (searching) return `Searching… ${checked} checked so far.`
  if (!filtered) return `Showing ${rows.length} of ${query.hasNextPage ? 'at least ' : ''}${counted(read, 'token')}.`
  const found = counted(matches, 'match', 'matches')
  return query.hasNextPage || query.error || failed.length > 0 ? `${found} in the ${checked} checked so far. There may be more.` : `${found} in all ${checked}.`
}
