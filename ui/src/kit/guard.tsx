import { type ReactNode, useState } from 'react'
import type { Checked, Confirmed } from '../api/permits'
import { create, type NewRecord, type PathRecord, reread } from '../api/records'
import { Confirm } from '.'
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
  /** For a form that creates and edits: like `create` if `isNew`, else it calls `send` if the record still exists. */
  save: <T>(record: PathRecord & { isNew: boolean }, send: (checked: Checked) => Promise<T>) => Promise<T>
}

/** A guard, and its dialog for the caller to render. ActForm passes one to its onSubmit. */
export function useGuard(): [Guard, ReactNode] {
  const [open, setOpen] = useState<Question & { resolve: (confirmed: Confirmed) => void; reject: (e: Error) => void }>()
  const guard: Guard = {
    confirm: (question) => new Promise((resolve, reject) => setOpen({ ...question, resolve, reject })),
    create: (record, send) => create(record, send, () => guard.confirm(unchecked(record))),
    save: async (record, send) => (record.isNew ? guard.create(record, send) : send((await reread(record.under + record.name)).checked)),
  }
  const dialog = open && (
    <Confirm
      title={open.title}
      action={open.action}
      typed={open.typed}
      look={open.look}
      run={async (confirmed) => open.resolve(confirmed)}
      onClose={() => {
        open.reject(new Cancelled()) // no effect after resolve
        setOpen((now) => (now === open ? undefined : now))
      }}
    >
      {open.text}
    </Confirm>
  )
  return [guard, dialog]
}

const unchecked = ({ kind, name }: NewRecord): Question => ({
  title: `Overwrite ${visible(name)} if it exists?`,
  text: `Your token is not allowed to check whether this name is taken. If the ${kind} already exists, your input overwrites it. This cannot be undone.`,
  action: 'Create or overwrite',
  typed: name,
})
