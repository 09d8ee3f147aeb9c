import { useQueryClient } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { useRef, useState } from 'react'
import { trimTyped } from '../../api/names'
import { useMay } from '../../api/queries'
import { Button, counted, Dialog, Problem, Segments, TextField, toast } from '../../kit'
import { useGuard } from '../../kit/guard'
import { useAct } from '../../kit/useAct'
import { visible } from '../../kit/visible'
import { type Transferred, transferFolder } from './folder'
import { asFolder, at, badPathHint, isBadPath, type Kv } from './kv'
import { moveQuestion } from './moveQuestion'
import { namePaths } from './PathList'

function describe({ count, existing, skipped }: Transferred, verb: string, destination: string) {
  const sentences = [`${counted(count, 'secret')} ${verb} to ${visible(destination)}.`]
  if (existing > 0) sentences.push(`${counted(existing, 'secret was', 'secrets were')} already there.`)
  if (skipped.length > 0) sentences.push(`Skipped ${counted(skipped.length, 'deleted secret')}: ${namePaths(skipped)}.`)
  return sentences.join(' ')
}

/** Copies or moves a folder, or `only` some of its secrets. It shows its progress, and can be stopped. */
export function TransferFolder({ kv, folder, only, onClose }: { kv: Kv; folder: string; only?: string[]; onClose: () => void }) {
  const client = useQueryClient()
  const navigate = useNavigate()
  const [typed, setTyped] = useState(folder)
  const [what, setWhat] = useState<'copy' | 'move'>('copy')
  const mayMove = useMay(at.metadata(kv, folder + (only?.[0] ?? 'new-secret')), 'delete')
  const [progress, setProgress] = useState<{ step: string; done: number; of: number }>()
  const stop = useRef<AbortController>(undefined)
  const act = useAct()
  const [guard, dialog] = useGuard()
  const to = asFolder(trimTyped(typed, folder))
  const bad = to !== '' && isBadPath(to.slice(0, -1))
  const subject = only ? counted(only.length, 'secret') : 'this folder'
  const run = async () => {
    const secrets = only ? only.map((name) => folder + name) : { folder }
    const move = what === 'move' ? await guard.confirm(moveQuestion(only ? subject : folder, to || kv.mount, { kv, secrets })) : undefined
    const control = new AbortController()
    stop.current = control
    try {
      const result = await transferFolder(kv, folder, to, move, { signal: control.signal, only, tell: (step, done, of) => setProgress({ step, done, of }) })
      toast(describe(result, what === 'copy' ? 'copied' : 'moved', to || kv.mount), result.skipped.length > 0 ? 'bad' : 'info')
      onClose()
      if (result.count + result.existing > 0) void navigate({ to: '/secrets/$mount/list/$', params: { mount: kv.mount, _splat: to } })
    } catch (e) {
      if (!control.signal.aborted) throw e
      throw new Error(`Stopped. No secret was lost. To continue, choose ${what === 'copy' ? 'Copy' : 'Move'} again.`)
    } finally {
      setProgress(undefined)
      await client.invalidateQueries({ queryKey: ['kv', kv.mount] })
    }
  }
  return (
    <Dialog title={`Copy or move ${subject}`} onClose={onClose} locked={act.busy}>
      <form
        className="stack"
        aria-label="copy or move"
        onSubmit={(e) => {
          e.preventDefault()
          void act.run(run)
        }}
      >
        {mayMove && (
          <Segments
            label="What to do"
            value={what}
            onChange={setWhat}
            options={[
              { value: 'copy', label: 'Copy' },
              { value: 'move', label: 'Move or rename' },
            ]}
          />
        )}
        <TextField
          label="New folder"
          hint={`Relative to ${kv.mount}. ${kv.v2 ? 'Readable versions are copied, up to the version limit.' : ''}`}
          problem={bad ? badPathHint : undefined}
          value={typed}
          onChange={setTyped}
          disabled={act.busy}
          code
          autoFocus
        />
        {progress && (
          <p role="status">
            <progress value={progress.done} max={progress.of} aria-label="Progress" /> {progress.step} {progress.done + 1} of {progress.of}
          </p>
        )}
        {act.problem !== undefined && <Problem error={act.problem} />}
        <div className="buttons">
          <Button onPress={() => (act.busy ? stop.current?.abort() : onClose())}>{act.busy ? 'Stop' : 'Cancel'}</Button>
          <Button type="submit" look="primary" busy={act.busy} isDisabled={to === folder || (!to && !only) || bad}>
            {what === 'copy' ? 'Copy' : 'Move'}
          </Button>
        </div>
      </form>
      {dialog}
    </Dialog>
  )
}
