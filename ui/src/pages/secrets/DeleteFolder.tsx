import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { memo, useEffect, useMemo, useState } from 'react'
import { list } from '../../api/client'
import type { Confirmed } from '../../api/permits'
import { allows, capabilities, useNamespace } from '../../api/queries'
import { Confirm, counted, Loading, Note, Problem, toast } from '../../kit'
import { visible } from '../../kit/visible'
import { DeletionImpact } from '../kubernetes/DeletionImpact'
import { type Count, countFolder, deleteCounted, type FolderDeletion, type Progress } from './folderDeletion'
import { at, type Kv } from './kv'
import { namePaths, PathList } from './PathList'
import { offerUndo } from './UndoDeletion'
import { useUnmountSignal } from './useUnmountSignal'

const ratio = (done: number, of: number) => `${done.toLocaleString('en')} of ${of.toLocaleString('en')}`

const progressInterval = 500

/** Passes on the latest progress twice a second. Rendering it for each secret would slow down the requests. */
function throttled(tell: Progress['tell']): Progress['tell'] {
  let latest: Parameters<Progress['tell']> | undefined
  return (...progress) => {
    const isScheduled = latest !== undefined
    latest = progress
    if (isScheduled) return

    setTimeout(() => {
      if (latest) tell(...latest)
      latest = undefined
    }, progressInterval)
  }
}

/** Counts the secrets below a folder, and deletes them once the user has typed its name. Closing the dialog stops it. */
export function DeleteFolder({ kv, folder, permanent, onClose }: FolderDeletion & { onClose: () => void }) {
  const client = useQueryClient()
  const navigate = useNavigate()
  const namespace = useNamespace()
  const dialogSignal = useUnmountSignal()
  const { mount, v2, own } = kv
  const deletion = useMemo(() => ({ kv: { mount, v2, own }, folder, permanent }), [mount, v2, own, folder, permanent])
  const { count, checked, error } = useCount(deletion)
  const [deleted, setDeleted] = useState(0)

  async function run(confirmed: Confirmed) {
    if (!count) return

    const signal = dialogSignal()
    try {
      const changed = await deleteCounted(deletion, count, confirmed, { signal, tell: throttled((done) => setDeleted(done)) })
      toast(describeOutcome(count, changed), changed.length > 0 ? 'bad' : 'info')
    } catch (problem) {
      if (signal.aborted) toast('Stopped. The remaining secrets are kept.')
      throw problem
    } finally {
      offerUndo(client, namespace, deletion, count)
      void client.invalidateQueries({ queryKey: ['kv', mount] })
    }

    const remaining = await nearestFolder(kv, folder)
    if (remaining !== folder && !signal.aborted) void navigate({ to: '/secrets/$mount/list/$', params: { mount, _splat: remaining } })
  }

  const name = folder.split('/').at(-2) ?? folder
  const total = count?.secrets.length ?? 0
  return (
    <Confirm
      title={permanent ? `Delete the folder ${visible(name)}?` : `Delete the current versions in ${visible(name)}?`}
      action={total > 0 ? `Delete ${counted(total, 'secret')}` : 'Delete'}
      typed={name}
      disabled={total === 0}
      run={run}
      onClose={onClose}
    >
      <div className="stack-s">
        {error !== undefined && <Problem error={error} />}
        {!count && error === undefined && <Loading what={checked ? `Checking ${checked} secrets` : 'Counting secrets'} />}
        {count && <Summary deletion={deletion} count={count} />}
        {deleted > 0 && <p role="status">{ratio(deleted, total)} deleted. If you cancel, the remaining secrets are kept.</p>}
      </div>
    </Confirm>
  )
}

/** Counts once. The count is not a query, because a refetch would change what the user confirms, and in KV 1 it has values. */
function useCount(deletion: FolderDeletion) {
  const client = useQueryClient()
  const [count, setCount] = useState<Count>()
  const [checked, setChecked] = useState('')
  const [error, setError] = useState<unknown>()

  useEffect(() => {
    const controller = new AbortController()
    const { signal } = controller
    const tell = throttled((done, of) => setChecked(ratio(done, of)))
    countFolder(deletion, client, { signal, tell }).then(setCount, (problem) => {
      if (!signal.aborted) setError(problem)
    })
    return () => controller.abort()
  }, [deletion, client])

  return { count, checked, error }
}

/** Lists the secrets to delete and to keep. There can be thousands, so it must not render again after each deletion. */
const Summary = memo(function Summary({ deletion, count }: { deletion: FolderDeletion; count: Count }) {
  const { kv, permanent } = deletion
  const paths = count.secrets.map((secret) => secret.path)
  const unchecked = count.secrets.filter((secret) => !secret.state).length

  const undeletePath = at.action(kv, 'undelete', paths[0] ?? '')
  const { data: granted } = useQuery({ ...capabilities([undeletePath]), enabled: !permanent && paths.length > 0 })
  const cannotUndelete = !permanent && !!granted && !allows(granted[undeletePath], 'update')

  const kept = (title: string, keptPaths: string[]) =>
    keptPaths.length > 0 && (
      <Note kind="warn">
        <p>{title}</p>
        <PathList paths={keptPaths.map((path) => kv.mount + path)} />
      </Note>
    )

  return (
    <>
      {paths.length === 0 ? (
        <p>There is nothing that you can delete here.</p>
      ) : (
        <>
          <p>
            <strong>{describeEffect(deletion, counted(paths.length, 'secret'))}</strong> Applications that read {paths.length === 1 ? 'it' : 'them'} will fail.
          </p>
          <PathList paths={paths.map((path) => kv.mount + path)} />
          <p>
            {unchecked === 0
              ? 'A secret that is added or changed after this count is kept.'
              : `A secret that is added after this count is kept. Your token cannot read ${counted(unchecked, 'secret')}, so a change there goes unnoticed.`}
          </p>
        </>
      )}
      {cannotUndelete && <Note kind="warn">Your token is not allowed to undelete. An administrator would have to do that.</Note>}
      {!permanent && !!granted && !cannotUndelete && <p>You can undo this on the folder’s page until you reload, and later on each secret’s Versions tab.</p>}
      {kept(`Kept, because your token is not allowed to delete ${count.denied.length === 1 ? 'it' : 'them'}:`, count.denied)}
      {kept('Kept and not counted, because listing failed:', count.unlisted)}
      {paths.length > 0 && <DeletionImpact kv={kv} secrets={paths} />}
    </>
  )
})

function describeEffect({ kv, permanent }: FolderDeletion, secrets: string) {
  if (!permanent) return `This deletes the current version of ${secrets}. The names stay in the list.`
  return `This deletes ${secrets}${kv.v2 ? ' with all versions and metadata' : ''}. It cannot be undone.`
}

function describeOutcome({ secrets }: Count, changed: string[]) {
  const deleted = secrets.filter((secret) => secret.isDeleted).length
  const alreadyDeleted = secrets.length - deleted - changed.length

  const sentences = [`${counted(deleted, 'secret')} deleted.`]
  if (alreadyDeleted > 0) sentences.push(`${counted(alreadyDeleted, 'secret was', 'secrets were')} already deleted.`)
  if (changed.length > 0) sentences.push(`Kept because of a change after the count: ${namePaths(changed)}.`)
  return sentences.join(' ')
}

/** The folder itself or the nearest one above it that still has secrets, as far as the token can tell. */
async function nearestFolder(kv: Kv, folder: string): Promise<string> {
  if (folder === '') return folder

  const names = await list(at.metadata(kv, folder)).catch(() => undefined)
  return names?.length === 0 ? nearestFolder(kv, folder.replace(/[^/]*\/$/, '')) : folder
}
