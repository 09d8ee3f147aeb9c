import { type ReactNode, useState } from 'react'
import type { PressEvent } from 'react-aria-components'
import type { Confirmed } from '../api/permits'
import { Button, type Look } from './Button'
import { Dialog } from './Dialog'
import { TextField } from './inputs'
import { Problem } from './Problem'
import { Cancelled } from './useAct'
import { spaceMark, visible } from './visible'

/**
 * Asks before something that is hard to undo, and passes `run` the permit for it. If `run` fails, the dialog stays open and shows the
 * error. With `typed`, the user must type that word first. With `waits`, the dialog cannot be closed during `run`.
 */
export function Confirm({
  title,
  children,
  action,
  run,
  onClose,
  typed,
  waits,
  disabled,
  look = 'danger',
}: {
  title: string
  children: ReactNode
  action: string
  run: (confirmed: Confirmed) => Promise<unknown>
  onClose: () => void
  typed?: string
  waits?: boolean
  disabled?: boolean
  look?: Look
}) {
  const [busy, setBusy] = useState(false)
  const [problem, setProblem] = useState<unknown>()
  const [word, setWord] = useState('')
  const locked = waits && busy

  // No keyboard has a key for most invisible characters, so their marks are accepted too.
  const shown = typed && visible(typed)
  const hint = shown?.includes(spaceMark) && `Type a space for each ${spaceMark}.`

  const go = async ({ target }: PressEvent) => {
    // A busy button is disabled and loses the focus, so Escape would no longer reach the dialog.
    target.closest<HTMLElement>('[role=alertdialog]')?.focus({ preventScroll: true })
    setBusy(true)
    try {
      await run({} as Confirmed)
      onClose()
    } catch (e) {
      setProblem(e instanceof Cancelled ? undefined : e)
      setBusy(false)
    }
  }
  return (
    <Dialog title={title} onClose={onClose} locked={locked} alert>
      <div className="stack">
        <div className="muted">{children}</div>
        {shown && <TextField label={`Type ${shown} to confirm`} hint={hint} value={word} onChange={setWord} code autoFocus />}
        {problem !== undefined && <Problem error={problem} />}
      </div>
      <div className="buttons">
        <Button onPress={onClose} isDisabled={locked} autoFocus={!typed}>
          Cancel
        </Button>
        <Button look={look} busy={busy} isDisabled={disabled || (typed !== undefined && visible(word) !== shown)} onPress={go} data-submit>
          {action}
        </Button>
      </div>
    </Dialog>
  )
}
