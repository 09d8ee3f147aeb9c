import { useMemo, useState } from 'react'
import { foldForSearch } from '../../../api/names'
import { useSession } from '../../../api/queries'
import { Button, Check, counted, Loading, Name, Note, Problem, SearchField, Segments } from '../../../kit'
import { holds, type Kv } from '../kv'
import { ComparisonTable } from './ComparisonTable'
import { candidates, type Layout, maxColumns, separatesProduction, suggestColumns, suggestLayout } from './columns'
import type { Comparison, Scope } from './read'
import { useComparison } from './useComparison'
import './compare.css'

const layouts: { value: Layout; label: string }[] = [
  { value: 'folders', label: 'Folders' },
  { value: 'secrets', label: 'Secrets' },
]

const maxChoices = 16
const maxNamedFolders = 3

/** The view of a folder that compares its subfolders, or its secrets, key by key. */
export default function Compare({ kv, folder, names }: { kv: Kv; folder: string; names: string[] }) {
  const [layout, setLayout] = useState(() => suggestLayout(names))
  const [columns, setColumns] = useState(() => suggestColumns(names, layout))
  const [filter, setFilter] = useState('')
  // A page outlasts its session, but the values must not.
  const isSignedIn = useSession().kind === 'in'

  const all = useMemo(() => candidates(names, layout), [names, layout])
  const hasBothLayouts = names.length - all.length >= 2
  const matches = all.filter((name) => holds(name, foldForSearch(filter.trim())))
  const choices = [...new Set([...matches.slice(0, maxChoices), ...columns])]

  function chooseLayout(next: Layout) {
    setLayout(next)
    setColumns(suggestColumns(names, next))
    setFilter('')
  }

  function toggle(name: string, checked: boolean) {
    setColumns(checked ? candidates([...columns, name], layout) : columns.filter((column) => column !== name))
  }

  return (
    <div className="stack compare">
      <section className="card pad stack">
        <div className="spread">
          <h2>Compare environments</h2>
          {hasBothLayouts && <Segments label="Environments are" value={layout} options={layouts} onChange={chooseLayout} />}
        </div>
        {all.length > maxChoices && <SearchField label={`Filter ${counted(all.length, 'name')}`} value={filter} onChange={setFilter} />}
        <div className="row compare-choices" role="group" aria-label="Columns">
          {choices.map((name) => (
            <Check key={name} checked={columns.includes(name)} onChange={(checked) => toggle(name, checked)}>
              <Name>{name}</Name>
            </Check>
          ))}
          {matches.length > maxChoices && <span className="small muted">Filter to find the others.</span>}
        </div>
      </section>
      {isSignedIn && <Results key={JSON.stringify(columns)} scope={{ kv, folder, columns }} layout={layout} />}
    </div>
  )
}

function Results({ scope, layout }: { scope: Scope; layout: Layout }) {
  const { comparison, busy, start, readMore, refresh } = useComparison(scope)
  const isValid = scope.columns.length >= 2 && scope.columns.length <= maxColumns

  return (
    <>
      <div className="row">
        <Button look={comparison ? undefined : 'primary'} isDisabled={!isValid} isPending={busy} onPress={start}>
          {comparison ? 'Compare again' : 'Read and compare'}
        </Button>
        {busy ? (
          <Loading what="Reading secrets" />
        ) : (
          <span className="small muted">{isValid ? describeChecks(scope.columns) : `Choose 2 to ${maxColumns} ${layout}.`}</span>
        )}
      </div>
      {comparison && (
        <>
          <Omissions comparison={comparison} busy={busy} readMore={readMore} />
          <ComparisonTable scope={scope} comparison={comparison} busy={busy} refresh={refresh} />
        </>
      )}
    </>
  )
}

function describeChecks(columns: string[]) {
  if (separatesProduction(columns))
    return 'Finds missing or empty keys, and passwords that production shares. It goes by key names and formats, so it can miss a password. Values stay hidden.'
  return 'Finds missing or empty keys. Values stay hidden. To find shared passwords, compare one named prod with another environment.'
}

/** Reports the folders and secrets that were not compared. */
function Omissions({ comparison, busy, readMore }: { comparison: Comparison; busy: boolean; readMore: () => void }) {
  const { secrets, pending, unlisted } = comparison
  const failed = secrets.flatMap((secret) => secret.readings).find((reading) => reading.state === 'failed')
  const unnamed = unlisted.length - maxNamedFolders

  return (
    <>
      {failed && <Problem error={failed.error} />}
      {unlisted.length > 0 && (
        <Note kind="warn">
          Could not list {unlisted.slice(0, maxNamedFolders).join(', ')}
          {unnamed > 0 && ` and ${counted(unnamed, 'other folder')}`}. Secrets that exist only there are not shown.
        </Note>
      )}
      {pending.length > 0 && (
        <Note>
          <p>This covers only the first {counted(secrets.length, 'secret')}.</p>
          <p>
            <Button small isPending={busy} onPress={readMore}>
              Compare more
            </Button>
          </p>
        </Note>
      )}
    </>
  )
}
