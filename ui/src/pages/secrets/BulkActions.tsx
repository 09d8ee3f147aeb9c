import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useEffect, useRef, useState } from 'react'
import type { Confirmed } from '../../api/permits'
import { allows, type Capability, capabilities } from '../../api/queries'
import { unlessForbidden } from '../../api/records'
import { Button, Confirm, CopyButton, counted, toast } from '../../kit'
import { DeletionImpact } from '../kubernetes/DeletionImpact'
import { hasLiveVersion } from './folderDeletion'
import { at, type Kv, removeAll, removeLatest } from './kv'
import { PathList } from './PathList'
import type { Selection } from './selection'
import { TransferFolder } from './TransferFolder'

interface Props {
  kv: Kv
  folder: string
  selection: Selection
}

/** The buttons depend on the capabilities for this many secrets. The server still checks each request. */
const sampleSize = 100

/** Copies, moves or deletes the selected secrets. */
export function BulkActions({ kv, folder, selection }: Props) {
  const [dialog, setDialog] = useState<{ kind: 'transfer' | 'delete' | 'purge'; names: string[] }>()
  const names = [...selection.names].sort()
  const sample = names.slice(0, sampleSize).map((name) => folder + name)
  const paths = sample.flatMap((path) => [at.data(kv, path), at.metadata(kv, path)])
  const { data: granted } = useQuery({ ...capabilities(paths), enabled: paths.length > 0 })
  const may = (section: 'data' | 'metadata', what: Capability) => sample.every((path) => allows(granted?.[at[section](kv, path)], what))
  const button = (kind: NonNullable<typeof dialog>['kind'], label: string) => (
    <Button small onPress={() => setDialog({ kind, names })}>
      {label}
    </Button>
  )
  const close = () => setDialog(undefined)
  return (
    <>
      {names.length > 0 && (
        <div className="row bulk-actions" role="group" aria-label="Selected secrets">
          <strong role="status">{names.length.toLocaleString('en')} selected</strong>
          <CopyButton text={names.map((name) => kv.mount + folder + name).join('\n')} what="paths" label="Copy paths" />
          {may('data', 'read') && may('metadata', 'read') && button('transfer', 'Copy or move…')}
          {kv.v2 && may('data', 'delete') && button('delete', 'Delete…')}
          {may('metadata', 'delete') && button('purge', kv.v2 ? 'Delete all versions…' : 'Delete…')}
          <Button small look="quiet" onPress={() => selection.set(names, false)}>
            Clear
          </Button>
        </div>
      )}
      {dialog?.kind === 'transfer' && <TransferFolder kv={kv} folder={folder} only={dialog.names} onClose={close} />}
      {dialog && dialog.kind !== 'transfer' && (
        <BulkDelete {...{ kv, folder, selection }} names={dialog.names} forGood={dialog.kind === 'purge'} mayCheck={may('metadata', 'read')} onClose={close} />
      )}
    </>
  )
}

interface DeleteProps extends Props {
  names: string[]
  forGood: boolean
  /** Whether the token may read the metadata, which shows if a secret has a version to delete. */
  mayCheck: boolean
  onClose: () => void
}

/** The server responds the same whether or not there was a version to delete. */
interface Tally {
  deleted: number
  skipped: number
  unchecked: number
}

function describe({ deleted, skipped, unchecked }: Tally) {
  if (unchecked > 0) return `${counted(deleted + skipped + unchecked, 'secret has', 'secrets have')} no current version now.`

  const outcome = `${counted(deleted, 'secret')} deleted.`
  return skipped > 0 ? `${outcome} ${counted(skipped, 'secret')} had no current version.` : outcome
}

/** Deletes one secret after another, and stops at the first error or when the dialog closes. The rest stay selected. */
function BulkDelete({ kv, folder, selection, names, forGood, mayCheck, onClose }: DeleteProps) {
  const client = useQueryClient()
  const [deleted, setDeleted] = useState(0)
  const open = useRef(true)
  useEffect(() => {
    open.current = true
    return () => {
      open.current = false
    }
  }, [])
  const tally = useRef<Tally>({ deleted: 0, skipped: 0, unchecked: 0 })
  const deleteOne = async (path: string, confirmed: Confirmed): Promise<keyof Tally> => {
    if (forGood) {
      await removeAll(kv, path, confirmed)
      return 'deleted'
    }

    const isLive = mayCheck ? await unlessForbidden(hasLiveVersion(kv, path)) : undefined
    if (isLive === false) return 'skipped'

    await removeLatest(kv, path, confirmed)
    return isLive ? 'deleted' : 'unchecked'
  }
  const run = async (confirmed: Confirmed) => {
    let done = deleted
    try {
      for (; done < names.length && open.current; setDeleted(++done)) {
        const outcome = await deleteOne(folder + names[done], confirmed)
        tally.current[outcome]++
      }
      toast(describe(tally.current))
    } finally {
      selection.set(names.slice(0, done), false)
      void client.invalidateQueries({ queryKey: ['kv', kv.mount] })
    }
  }
  const subject = counted(names.length, 'secret')
  return (
    <Confirm
      title={forGood ? `Delete ${subject} permanently?` : `Delete the current version of ${subject}?`}
      action="Delete"
      typed={forGood ? 'delete' : undefined}
      run={run}
      onClose={onClose}
    >
      <div className="stack-s">
        <p>Applications that read these secrets will fail. {forGood ? 'This cannot be undone.' : 'To undelete a version, open its secret’s Versions tab.'}</p>
        <PathList paths={names.map((name) => kv.mount + folder + name)} />
        {deleted > 0 && (
          <p role="status">
            {deleted} of {names.length} done. If you cancel, the remaining secrets are kept.
          </p>
        )}
      </div>
      <DeletionImpact kv={kv} secrets={names.map((name) => folder + name)} />
    </Confirm>
  )
}
