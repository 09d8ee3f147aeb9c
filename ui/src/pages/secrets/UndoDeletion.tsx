import { type QueryClient, queryOptions, skipToken, useQuery, useQueryClient } from '@tanstack/react-query'
import { now } from '../../api/clock'
import { useMay, useNamespace } from '../../api/queries'
import { session } from '../../api/session'
import { Button, counted, Note, Problem, toast } from '../../kit'
import { useAct } from '../../kit/useAct'
import { When } from '../../kit/When'
import { type Count, type CountedSecret, type FolderDeletion, undoDeletion } from './folderDeletion'
import { at, type Kv } from './kv'
import { namePaths } from './PathList'
import { useUnmountSignal } from './useUnmountSignal'
import './undoDeletion.css'

/** The versions that one folder deletion removed. The server does not record which deletions belong together. */
interface Undoable {
  count: Count
  time: number
  secrets: CountedSecret[]
}

/** The query cache holds these, because it outlasts the page and is cleared at sign-out. */
const undoables = (namespace: string, kv: Kv, folder: string) =>
  queryOptions<Undoable[]>({
    queryKey: ['undoable-deletions', session.user(), namespace, kv.mount, folder],
    queryFn: skipToken,
    gcTime: Infinity,
    structuralSharing: false,
  })

/** Offers to undo what has been deleted of `count` so far. */
export function offerUndo(client: QueryClient, namespace: string, { kv, folder }: FolderDeletion, count: Count) {
  const secrets = count.secrets.filter((secret) => secret.deletedVersion)
  if (secrets.length === 0) return

  const { queryKey } = undoables(namespace, kv, folder)
  client.setQueryData(queryKey, (all = []) => [...all.filter((other) => other.count !== count), { count, time: now(), secrets }])
}

/** A note for each of this tab's deletions in a folder, with a button that undoes it. */
export function UndoDeletions({ kv, folder }: { kv: Kv; folder: string }) {
  const client = useQueryClient()
  const query = undoables(useNamespace(), kv, folder)
  const { data: all = [] } = useQuery(query)
  const forget = (undone: Undoable) => client.setQueryData(query.queryKey, (current) => current?.filter((other) => other !== undone))

  return all.map((undoable) => <UndoNote key={undoable.time} kv={kv} undoable={undoable} onUndone={() => forget(undoable)} />)
}

function UndoNote({ kv, undoable: { count, time, secrets }, onUndone }: { kv: Kv; undoable: Undoable; onUndone: () => void }) {
  const client = useQueryClient()
  const act = useAct()
  const pageSignal = useUnmountSignal()
  const mayUndelete = useMay(at.action(kv, 'undelete', secrets[0]?.path ?? ''), 'update')
  if (!mayUndelete) return null

  async function undo() {
    const signal = pageSignal()
    try {
      const changed = await undoDeletion(kv, secrets, signal)
      const outcome = `${counted(secrets.length - changed.length, 'secret')} undeleted.`
      if (changed.length > 0) toast(`${outcome} Skipped because of a change after the deletion: ${namePaths(changed)}.`, 'bad')
      else toast(outcome)
      onUndone()
    } catch (problem) {
      if (signal.aborted) toast('Stopped. To undelete the remaining secrets, return to their folder.', 'bad')
      throw problem
    } finally {
      void client.invalidateQueries({ queryKey: ['kv', kv.mount] })
    }
  }

  const unknown = count.secrets.filter((secret) => secret.isDeleted && !secret.deletedVersion).length
  const hadExpiry = secrets.some((secret) => secret.state?.current?.deletionTime)
  return (
    <div className="stack-s undo-deletion">
      <Note>
        <p>
          You deleted the current version of {counted(secrets.length + unknown, 'secret')} on <When at={time} />. You can undo this until you reload, switch
          namespace or sign out.
          {unknown > 0 && ` Undo leaves out ${counted(unknown, 'secret')} whose version could not be read.`}
          {hadExpiry && ' An undeleted version no longer expires.'}
        </p>
        <p>
          <Button small icon="undo" busy={act.busy} onPress={() => void act.run(undo)}>
            Undo
          </Button>
        </p>
      </Note>
      {act.problem !== undefined && <Problem error={act.problem} />}
    </div>
  )
}
