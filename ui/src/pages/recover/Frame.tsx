import './recover.css'
import { useQuery, useQueryClient } from '@tanstack/react-query'
import { Link, useBlocker } from '@tanstack/react-router'
import { type ReactNode, useState } from 'react'
import { remove } from '../../api/client'
import { Button, Confirm, Empty, Icon, Loading, Note, PageHead, toast } from '../../kit'
import { Loaded, Trail } from '../../kit/parts'
import { When } from '../../kit/When'
import { disown, useIsOwn } from './ownSnapshot'
import { inRoot, type LoadedSnapshot, loadedSnapshot, loadPath, useMayInRoot, useMaySeeSnapshot, useMayUnload } from './snapshot'
import { type Source, useSource } from './sources'

/** Renders `children` with the loaded snapshot, or with null, if the token may see it. */
export function WithSnapshot({ children }: { children: (snapshot: LoadedSnapshot | null) => ReactNode }) {
  const may = useMaySeeSnapshot()
  const found = useQuery({ ...loadedSnapshot, enabled: !!may })
  if (may === undefined) return <Loading />
  if (may) return <Loaded of={found}>{children}</Loaded>
  return (
    <div>
      <PageHead title="Recover" />
      <Note>
        Your token is not allowed to see loaded snapshots. This requires “list” at <code>{loadPath}</code> and “read” at <code>{loadPath}/*</code>, in the root
        namespace. Ask an administrator for access, or sign in with another token.
      </Note>
    </div>
  )
}

/** Stays at the top of every page that shows data of a snapshot. */
export function Banner({ snapshot }: { snapshot: LoadedSnapshot }) {
  const isOwn = useIsOwn(snapshot.snapshot_id)
  const mayUnload = useMayUnload()
  const unloadsItself = isOwn && mayUnload === true
  // A reload also unloads the snapshot, because a page cannot tell it from a closed tab.
  useBlocker({ shouldBlockFn: () => false, enableBeforeUnload: unloadsItself })

  return (
    <section className="snapshot-banner" aria-label="Loaded snapshot">
      <Icon name="camera" />
      <p className="grow">
        <b>
          Snapshot of <When at={snapshot.taken_at ?? ''} />
        </b>
        . This is not live data.
        {unloadsItself && ' It is unloaded when you leave Recover.'}
        {isOwn && mayUnload === false && ' Your token cannot unload it. Ask an administrator to do that when you are done.'}
      </p>
      <Unload id={snapshot.snapshot_id} />
    </section>
  )
}

export function Unload({ id }: { id: string }) {
  const client = useQueryClient()
  const [asking, ask] = useState(false)
  if (!useMayInRoot(`${loadPath}/${id}`, 'delete')) return null
  return (
    <>
      <Button small onPress={() => ask(true)}>
        Unload…
      </Button>
      {asking && (
        <Confirm
          title="Unload the snapshot?"
          action="Unload"
          look="primary"
          onClose={() => ask(false)}
          run={async (confirmed) => {
            await remove(`${loadPath}/${id}`, confirmed, inRoot)
            disown(id)
            toast('Snapshot unloaded.')
            await client.invalidateQueries(loadedSnapshot)
            client.removeQueries({ queryKey: ['in-snapshot'] })
          }}
        >
          Nobody can browse this snapshot or recover from it until it is loaded again. Unloading does not delete the original snapshot or any live data.
        </Confirm>
      )}
    </>
  )
}

/** What a page inside a snapshot shows. */
export interface Place {
  snapshot: LoadedSnapshot
  source: Source
  path: string
}

/** Renders `children` below the banner, for the source and path in the page's address. Their state ends with the snapshot or the path. */
export function InSnapshot({ children, unloaded }: { unloaded?: ReactNode; children: (place: Place) => ReactNode }) {
  const { mount, path, source } = useSource()
  return (
    <WithSnapshot>
      {(snapshot) =>
        snapshot?.status !== 'ready' ? (
          <Unavailable title="No snapshot is loaded" above={unloaded}>
            {unloaded ? 'To recover more, load a snapshot again.' : 'The snapshot was unloaded or has expired.'}
          </Unavailable>
        ) : (
          <div key={`${snapshot.snapshot_id} ${mount} ${path}`}>
            <Banner snapshot={snapshot} />
            <Loaded of={source}>
              {(source) =>
                source ? (
                  children({ snapshot, source, path })
                ) : (
                  <Unavailable title="This path is not mounted">
                    To recover from <code className="break">{mount}</code>, first enable a mount at that path. The mount must have the same type as in the
                    snapshot.
                  </Unavailable>
                )
              }
            </Loaded>
          </div>
        )
      }
    </WithSnapshot>
  )
}

function Unavailable({ title, above, children }: { title: string; above?: ReactNode; children: ReactNode }) {
  return (
    <div>
      <PageHead title="Recover" />
      <div className="stack">
        {above}
        <div className="card">
          <Empty icon="camera" title={title}>
            <p>{children}</p>
            <Link className="button" to="/recover">
              Back to Recover
            </Link>
          </Empty>
        </div>
      </div>
    </div>
  )
}

/** Links to the snapshot and to the folders above `path`. */
export function Above({ mount, path }: { mount: string; path: string }) {
  const parts = path.split('/').filter(Boolean)
  const folders = parts.map((_, i) => ({
    label: parts[i - 1] ?? mount,
    link: { to: '/recover/$mount/list/$', params: { mount, _splat: i === 0 ? '' : `${parts.slice(0, i).join('/')}/` } } as const,
  }))
  return <Trail steps={[{ label: 'Snapshot', link: { to: '/recover' } }, ...folders]} />
}

/** Says which capabilities the token lacks to read a path in a snapshot. */
export function Denied({ path, what }: { path: string; what: 'read' | 'list' }) {
  return (
    <Note>
      Your token is not allowed to {what} this in a snapshot. That requires “{what}” and “recover” at <code className="break">{path}</code>. If the mount was
      disabled after the snapshot was taken, your token also needs “sudo”.
    </Note>
  )
}
