import '../secrets/secrets.css'
import { useQuery } from '@tanstack/react-query'
import { useDeferredValue, useMemo, useRef, useState } from 'react'
import { isForbidden } from '../../api/errors'
import { allows, capabilities } from '../../api/queries'
import { counted, Empty, PageHead, SearchField } from '../../kit'
import { Loaded } from '../../kit/parts'
import { KeyList } from '../secrets/KeyList'
import { asFolder, at, holds } from '../secrets/kv'
import { OpenPath } from '../secrets/OpenPath'
import { Above, Denied, InSnapshot, type Place } from './Frame'
import { RecoverFolder } from './RecoverFolder'
import { namesIn } from './sources'

/** The names in a folder of the loaded snapshot. */
export default function Folder() {
  return <InSnapshot>{(place) => <Names {...place} path={asFolder(place.path)} />}</InSnapshot>
}

function Names(place: Place) {
  const { snapshot, source, path } = place
  const listed = at.metadata(source, path)
  const { data: granted } = useQuery(capabilities([listed]))
  const may = allows(granted?.[listed], 'list', 'recover')
  const found = useQuery({ ...namesIn(snapshot.snapshot_id, source, path), enabled: may })
  return (
    <>
      <PageHead above={<Above mount={source.mount} path={path} />} title={`${path ? `${path.split('/').at(-2)}/` : source.mount} in the snapshot`} />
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
                  {source.kind === 'secret' && <RecoverFolder {...place} />}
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
  const wanted = useDeferredValue(filter.trim().toLowerCase())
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
