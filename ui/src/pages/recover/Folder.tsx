import { visible } from '../../kit/visible'
import '../secrets/secrets.css'
import { useQuery } from '@tanstack/react-query'
import { type ReactNode, useDeferredValue, useMemo, useRef, useState } from 'react'
import { isForbidden } from '../../api/errors'
import { foldForSearch } from '../../api/names'
import { allows, capabilities } from '../../api/queries'
import { counted, Empty, PageHead, SearchField } from '../../kit'
import { Loaded } from '../../kit/parts'
import { KeyList } from '../secrets/KeyList'
import { asFolder, at, holds } from '../secrets/kv'
import { OpenPath } from '../secrets/OpenPath'
import { Above, Denied, InSnapshot, type Place } from './Frame'
import { Outcome, RecoverFolder } from './RecoverFolder'
import type { Tally } from './recovery'
import { namesIn, useSource } from './sources'

/** The names in a folder of the loaded snapshot. */
export default function Folder() {
  const { mount, path } = useSource()
  return <FolderPage key={mount + path} mount={mount} path={asFolder(path)} />
}

/** A recovery's outcome outlives the snapshot, because a failover both interrupts the recovery and unloads the snapshot. */
function FolderPage({ mount, path }: { mount: string; path: string }) {
  const [tally, setTally] = useState<Tally>()
  const outcome = tally && <Outcome tally={tally} mount={mount} path={path} />
  return <InSnapshot unloaded={outcome}>{(place) => <Names {...place} path={path} outcome={outcome} onDone={setTally} />}</InSnapshot>
}

function Names({ outcome, onDone, ...place }: Place & { outcome: ReactNode; onDone: (tally?: Tally) => void }) {
  const { snapshot, source, path } = place
  const listed = at.metadata(source, path)
  const { data: granted } = useQuery(capabilities([listed]))
  const may = allows(granted?.[listed], 'list', 'recover')
  const found = useQuery({ ...namesIn(snapshot.snapshot_id, source, path), enabled: may })
  return (
    <>
      <PageHead
        above={<Above mount={source.mount} path={path} />}
        kind="sentence"
        title={`${visible(path ? `${path.split('/').at(-2)}/` : source.mount)} in the snapshot`}
      />
      <div className="stack">
        {(granted && !may) || isForbidden(found.error) ? (
          <>
            <Denied path={listed} what="list" />
            <OpenPath under="/recover" mount={source.mount} folder={path} />
          </>
        ) : (
          <Loaded of={found}>
            {(names) =>
              names.length === 0 ? (
                <div className="card">
                  <Empty icon="folder" title="The snapshot has nothing here" />
                </div>
              ) : (
                <>
                  {source.kind === 'secret' && <RecoverFolder {...place} onDone={onDone} />}
                  {outcome}
                  <Filtered mount={source.mount} folder={path} names={names} />
                </>
              )
            }
          </Loaded>
        )}
      </div>
    </>
  )
}

function Filtered({ mount, folder, names }: { mount: string; folder: string; names: string[] }) {
  const [filter, setFilter] = useState('')
  const wanted = useDeferredValue(foldForSearch(filter.trim()))
  const shown = useMemo(() => names.filter((n) => holds(n, wanted)), [names, wanted])
  const box = useRef<HTMLDivElement>(null)
  const find = (selector: string) => box.current?.querySelector<HTMLElement>(selector)
  return (
    <div className="card browse" ref={box}>
      <div className="browse-head">
        <SearchField
          label={`Filter ${counted(names.length, 'name')}`}
          value={filter}
          onChange={setFilter}
          onKeyDown={(e) => {
            if (e.key === 'Enter') find('.keys [data-index="0"] a')?.click()
            if (e.key !== 'ArrowDown') return
            e.preventDefault()
            find('.keys a')?.focus()
          }}
        />
      </div>
      {shown.length === 0 ? (
        <Empty icon="search" title="No matches" />
      ) : (
        <KeyList mount={mount} folder={folder} names={shown} onLeave={() => find('[data-search]')?.focus()} />
      )}
    </div>
  )
}
