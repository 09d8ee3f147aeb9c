import { Fragment, type ReactNode, useRef, useState } from 'react'
import type { Checked, Confirmed } from '../api/permits'
import { create, type NewRecord } from '../api/records'
import { Confirm } from './Confirm'
import { ConflictDialog, type LabelledConflict } from './ConflictDialog'
import type { Side } from './rebase'
import { Cancelled } from './useAct'
import { visible } from './visible'

export interface Question {
  title: string
  /** What is lost. */
  text: ReactNode
  action: string
  /** A word that the user must type first. */
  typed?: string
  /** The look of the button; 'danger' by default. */
  look?: 'primary' | 'danger'
}

/** Issues the permits that a form needs for its write (see api/permits). If the user cancels a dialog, the call throws Cancelled. */
export interface Guard {
  confirm: (question: Question) => Promise<Confirmed>
  /** Calls `send` if the record's name is free. */
  create: <T>(record: NewRecord, send: (checked: Checked) => Promise<T>) => Promise<T>
  /** Asks whose values to keep. */
  resolve: (conflicts: LabelledConflict[]) => Promise<Side>
}

/** A guard, and its dialog for the caller to render. ActForm passes one to its onSubmit. */
export function useGuard(): [Guard, ReactNode] {
  const [open, setOpen] = useState<{ key: number; dialog: ReactNode }>()
  const asked = useRef(0)

  const ask = <T,>(render: (resolve: (answer: T) => void, close: () => void) => ReactNode) =>
    new Promise<T>((resolve, reject) => {
      const key = ++asked.current
      const close = () => {
        reject(new Cancelled()) // no effect after resolve
        setOpen((now) => (now?.key === key ? undefined : now))
      }
      setOpen({ key, dialog: render(resolve, close) })
    })

  const guard: Guard = {
    confirm: ({ text, ...question }) =>
      ask((resolve, close) => (
        <Confirm {...question} run={async (confirmed) => resolve(confirmed)} onClose={close}>
          {text}
        </Confirm>
      )),
    create: (record, send) => create(record, send, () => guard.confirm(unchecked(record))),
    resolve: (conflicts) =>
      ask((resolve, close) => {
        const choose = (side: Side) => {
          resolve(side)
          close()
        }
        return <ConflictDialog conflicts={conflicts} onChoose={choose} onClose={close} />
      }),
  }
  return [guard, open && <Fragment key={open.key}>{open.dialog}</Fragment>]
}

const unchecked = ({ kind, name }: NewRecord): Question => ({
  title: `Overwrite ${visible(name)} if it exists?`,
  text: `Your token is not allowed to check whether this name is taken. If the ${kind} already exists, your input overwrites it. This cannot be undone.`,
  action: 'Create or overwrite',
  typed: name,
})
