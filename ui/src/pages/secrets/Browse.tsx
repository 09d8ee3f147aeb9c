import { useQuery } from '@tanstack/react-query'
import { Link, useNavigate } from '@tanstack/react-router'
import { useDeferredValue, useEffect, useMemo, useRef, useState } from 'react'
import { isForbidden } from '../../api/errors'
import { useMay } from '../../api/queries'
import { Button, Empty, Icon, Loading, Menu, PageHead, Problem, SearchField, Segments } from '../../kit'
import { WhyDenied } from '../../kit/WhyDenied'
import { Below } from './Below'
import { Crumbs } from './Crumbs'
import { KeyList } from './KeyList'
import { asFolder, at, holds, type Kv, names as namesOf, useAddress } from './kv'
import { OpenPath } from './OpenPath'
import { OtherEngine } from './OtherEngine'
import { TransferFolder } from './TransferFolder'
import './secrets.css'

/** A folder of a key-value engine. */
export default function Browse() {
  const { kv, mount, path, error } = useAddress()
  if (error) return <Problem error={error} />
  if (kv === undefined) return <Loading />
  if (kv === null) return <OtherEngine mount={mount} />
  return <Folder key={path} kv={kv} folder={asFolder(path)} />
}

function Folder({ kv, folder }: { kv: Kv; folder: string }) {
  const { data, error, refetch, isFetching } = useQuery(namesOf(kv, folder))
  const [filter, setFilter] = useState('')
  const wanted = useDeferredValue(filter.trim().toLowerCase())
  const [where, setWhere] = useState<'here' | 'below'>('here')
  const [count, setCount] = useState('')
  const mayScan = useMay(at.metadata(kv, folder) || kv.mount, 'scan')
  const box = useRef<HTMLDivElement>(null)
  const navigate = useNavigate()
  const [transferring, transfer] = useState(false)
  const mayCreate = useMay(at.data(kv, `${folder}new-secret`), 'create')
  const shown = useMemo(() => (data ?? []).filter((n) => holds(n, wanted)), [data, wanted])
  // What is not in this folder is looked for below it.
  const below = mayScan && wanted !== '' && (where === 'below' || (shown.length === 0 && !!data?.some((n) => n.endsWith('/'))))
  const focusSearch = () => box.current?.querySelector<HTMLElement>('[data-search]')?.focus()
  // biome-ignore lint/correctness/useExhaustiveDependencies: once the names have come
  useEffect(focusSearch, [data === undefined])

  const open = (name: string) =>
    void navigate({ to: name.endsWith('/') ? '/secrets/$mount/list/$' : '/secrets/$mount/show/$', params: { mount: kv.mount, _splat: folder + name } })
  return (
    <div ref={box}>
      <PageHead
        above={<Crumbs mount={kv.mount} path={folder} />}
        title={folder ? `${folder.split('/').at(-2)}/` : kv.mount}
        about={
          folder
            ? undefined
            : kv.own
              ? 'Secrets of your own token. Nobody else can read them, and they are deleted when the token expires.'
              : kv.v2
                ? 'Key-value secrets with versions.'
                : 'Key-value secrets without versions.'
        }
      >
        <Button look="quiet" icon="refresh" aria-label="Reload" isDisabled={isFetching} onPress={() => void refetch()} />
        {mayCreate && folder && !!data?.length && (
          <Menu label="More about this folder" entries={[{ label: 'Copy or move…', icon: 'copy', run: () => transfer(true) }]} />
        )}
        {mayCreate && (
          <Link className="button primary" to="/secrets/$mount/create/$" params={{ mount: kv.mount, _splat: folder }} data-create>
            <Icon name="plus" />
            Create secret
          </Link>
        )}
      </PageHead>
      {isForbidden(error) ? (
        <div className="card">
          <Empty icon="lock" title="Your token may not list this folder">
            <p>You may still be able to read a secret by its path.</p>
            <OpenPath mount={kv.mount} folder={folder} />
            <WhyDenied error={error} />
          </Empty>
        </div>
      ) : error ? (
        <Problem error={error} retry={() => void refetch()} />
      ) : !data ? (
        <Loading />
      ) : data.length === 0 ? (
        <div className="card">
          <Empty icon="key" title="No secrets here yet">
            <p>{mayCreate ? 'Create the first one. Use slashes in its path for folders.' : 'There are no secrets that you may read.'}</p>
          </Empty>
        </div>
      ) : (
        <div className="card browse">
          <div className="browse-head">
            <SearchField
              label={`Filter ${data.length.toLocaleString('en')} ${data.length === 1 ? 'name' : 'names'}`}
              value={filter}
              onChange={setFilter}
              onKeyDown={(e) => {
                if (e.key === 'ArrowDown') {
                  e.preventDefault()
                  box.current?.querySelector<HTMLElement>('.keys [data-index] a')?.focus()
                }
                if (e.key === 'Enter') below ? box.current?.querySelector<HTMLElement>('.keys [data-index="0"] a')?.click() : shown[0] && open(shown[0])
                if (e.key === 'Escape') setFilter('')
              }}
            />
            {mayScan && data.some((n) => n.endsWith('/')) && (
              <Segments
                label="Search in"
                value={where}
                onChange={setWhere}
                options={[
                  { value: 'here', label: 'This folder' },
                  { value: 'below', label: 'All folders below' },
                ]}
              />
            )}
            <span className="small muted nowrap" role="status">
              {below ? count : wanted ? `${shown.length.toLocaleString('en')} of ${data.length.toLocaleString('en')}` : data.length.toLocaleString('en')}
            </span>
          </div>
          {below ? (
            <Below kv={kv} folder={folder} wanted={wanted} onLeave={focusSearch} onCount={setCount} />
          ) : shown.length === 0 ? (
            <Empty icon="search" title="No matches">
              <p>No name in this folder contains “{filter}”.</p>
            </Empty>
          ) : (
            <KeyList mount={kv.mount} folder={folder} names={shown} onLeave={focusSearch} />
          )}
        </div>
      )}
      {transferring && <TransferFolder kv={kv} folder={folder} onClose={() => transfer(false)} />}
    </div>
  )
}
