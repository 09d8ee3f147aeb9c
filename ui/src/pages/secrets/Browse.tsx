import { useQuery, useQueryClient } from '@tanstack/react-query'
import { Link, useSearch } from '@tanstack/react-router'
import { lazy, Suspense } from 'react'
import { isForbidden } from '../../api/errors'
import { useMay } from '../../api/queries'
import { Button, Empty, Icon, Loading, PageHead, Problem } from '../../kit'
import { Card } from '../../kit/parts'
import { WhyDenied } from '../../kit/WhyDenied'
import { GiveAccess } from '../grant/GiveAccess'
import { UsableList } from '../usable/UsableList'
import { useUsable } from '../usable/usable'
import { Crumbs } from './Crumbs'
import { FolderList } from './FolderList'
import { FolderMenu } from './FolderMenu'
import { asFolder, at, type Kv, names as namesOf, useAddress } from './kv'
import { OpenPath } from './OpenPath'
import { OtherEngine } from './OtherEngine'
import { UndoDeletions } from './UndoDeletion'
import './secrets.css'

const Compare = lazy(() => import('./compare/Compare'))

/** A folder of a key-value engine. */
export default function Browse() {
  const { kv, mount, path, error } = useAddress()
  if (error) return <Problem error={error} />
  if (kv === undefined) return <Loading />
  if (kv === null) return <OtherEngine mount={mount} />
  return <Folder key={mount + path} kv={kv} folder={asFolder(path)} />
}

function describe(kv: Kv) {
  if (kv.own) return 'Secrets that belong to your token. Nobody else can read them, and they are deleted when the token expires.'
  return kv.v2 ? 'Key-value secrets with versions.' : 'Key-value secrets without versions.'
}

function canCompare(names: string[]) {
  const folders = names.filter((name) => name.endsWith('/')).length
  return folders >= 2 || names.length - folders >= 2
}

function Folder({ kv, folder }: { kv: Kv; folder: string }) {
  const client = useQueryClient()
  const { data, error, refetch, isFetching } = useQuery(namesOf(kv, folder))
  const anyName = useMay(at.data(kv, `${folder}new-secret`), 'create')
  const named = useUsable(kv.mount, '')?.some((item) => item.actions.includes('create') && item.literal.replace(/[^/]*$/, '') === folder)
  const mayCreate = anyName || !!named
  const reload = () => void client.invalidateQueries({ queryKey: ['kv', kv.mount] })
  const { tab } = useSearch({ strict: false })
  const isComparable = !!data && canCompare(data)
  const crumbs = <Crumbs mount={kv.mount} path={folder} />
  const title = folder ? `${folder.split('/').at(-2)}/` : kv.mount
  const params = { mount: kv.mount, _splat: folder }

  if (tab === 'compare' && isComparable)
    return (
      <div>
        <PageHead above={crumbs} title={title}>
          <Link className="button" to="/secrets/$mount/list/$" params={params} activeOptions={{ exact: true }}>
            Back to list
          </Link>
        </PageHead>
        <Suspense fallback={<Loading />}>
          <Compare kv={kv} folder={folder} names={data} />
        </Suspense>
      </div>
    )

  return (
    <div>
      <PageHead above={crumbs} title={title} about={!folder && describe(kv)}>
        <Button look="quiet" icon="refresh" aria-label="Reload" isDisabled={isFetching} onPress={reload} />
        {folder && <FolderMenu kv={kv} folder={folder} hasSecrets={!!data?.length} />}
        {isComparable && (
          <Link className="button" to="/secrets/$mount/list/$" params={params} search={{ tab: 'compare' }}>
            Compare
          </Link>
        )}
        <GiveAccess kv={kv} path={folder} />
        {mayCreate && (
          <Link className="button primary" to="/secrets/$mount/create/$" params={{ mount: kv.mount, _splat: folder }} data-create>
            <Icon name="plus" />
            Create secret
          </Link>
        )}
      </PageHead>
      <UndoDeletions kv={kv} folder={folder} />
      {isForbidden(error) ? (
        <UnlistedFolder mount={kv.mount} folder={folder} error={error} />
      ) : error ? (
        <Problem error={error} retry={() => void refetch()} />
      ) : !data ? (
        <Loading />
      ) : data.length === 0 ? (
        <div className="card">
          <Empty icon="key" title="No secrets here yet">
            <p>{mayCreate ? 'Create the first secret. To put it in a folder, use slashes in its path.' : 'There are no secrets that you can read.'}</p>
          </Empty>
        </div>
      ) : (
        <FolderList kv={kv} folder={folder} names={data} />
      )}
    </div>
  )
}

/** Replaces a list that the token may not read with what its own rules name below the folder. */
function UnlistedFolder({ mount, folder, error }: { mount: string; folder: string; error: unknown }) {
  const items = useUsable(mount, '')?.filter((item) => item.literal.startsWith(folder))
  if (!items) return <Loading />
  // A link for these would lead back to this page.
  const patterns = items.filter((item) => item.wildcard && !item.literal.slice(folder.length).includes('/'))
  const below = items.filter((item) => !patterns.includes(item))
  const byPath = (
    <p className="break">
      {patterns.length > 0
        ? `Your policies allow ${patterns.map((item) => item.name).join(', ')}. Open a secret by its path.`
        : 'You may still be able to open a secret by its path.'}
    </p>
  )
  if (below.length > 0)
    return (
      <Card title="What you can use here">
        <UsableList items={below} />
        {patterns.length > 0 && byPath}
        <OpenPath mount={mount} folder={folder} />
      </Card>
    )
  return (
    <div className="card">
      <Empty icon="lock" title="Your token is not allowed to list this folder">
        {byPath}
        <OpenPath mount={mount} folder={folder} />
        <WhyDenied error={error} />
      </Empty>
    </div>
  )
}
