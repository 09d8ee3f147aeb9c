import { useState } from 'react'
import type { Formed } from '../api/answers'
import { ApiError, explain } from '../api/errors'
import type { Fields } from '../api/records'
import type { Schema } from '../api/schema'
import { describeEmptied, describeUnconfirmed, type Edits, isWriteOnly, pick, prepareWrite, type Shape, type Target } from './editedRecord'
import { differing, initial, toBody, type Values } from './fields'
import type { Guard } from './guard'
import { toast } from './toast'

export type { Shape, Target }

// The one way to edit a record. A form shows the stored record, and keeps only the fields that the user changed.

const none: Edits = { before: {}, after: {}, unconfirmed: [] }

const mayHaveSucceeded = (error: unknown) => error instanceof ApiError && (error.status === 0 || error.status >= 500)

/** Sets some fields. One that returns to its old value is no longer an edit, unless a save may have replaced that value. */
function withChanges(edits: Edits, stored: object, changes: object): Edits {
  const before = { ...stored, ...edits.before }
  const typed = { ...edits.after, ...changes }
  const after = { ...differing(typed, before), ...pick(typed, edits.unconfirmed.at(-1)?.values ?? {}) }
  return { ...edits, before: pick(before, after), after }
}

function bindEdits<S, V extends object>(edits: Edits, setEdits: (update: (edits: Edits) => Edits) => void, shape: Shape<S, V>, stored: S) {
  const storedValues = shape.values(stored)
  const values: V = { ...storedValues, ...edits.after }
  const set = (changes: Partial<V>) => setEdits((latest) => withChanges(latest, storedValues, changes))

  /** Forgets the submitted edits. What the user has typed since is an edit of what was saved. */
  const forgetSubmitted = () =>
    setEdits((latest) => {
      const after = differing(latest.after, edits.after)
      const readable = Object.entries(edits.after).filter(([field]) => !isWriteOnly(field))
      return { ...none, before: pick({ ...latest.before, ...Object.fromEntries(readable) }, after), after }
    })

  async function save<T>(guard: Guard, target: Target<T>): Promise<T | undefined> {
    const { write, checked, current, theirs, isDiscarded } = await prepareWrite(guard, shape, edits, target)
    if (isDiscarded) {
      await target.refresh()
      forgetSubmitted()
      toast('Nothing was saved.')
      return undefined
    }

    const response = await target.send(write.changes as unknown as Formed, checked, current).catch((error) => {
      if (!mayHaveSucceeded(error)) throw error

      setEdits((latest) => ({
        before: { ...latest.before, ...edits.before },
        after: { ...edits.before, ...latest.after },
        unconfirmed: [...edits.unconfirmed, { ...write, values: edits.after }],
      }))
      void target.refresh()
      throw new Error(`The change may or may not have been saved. Save again to be sure. ${explain(error).what}`)
    })

    const notes = await describeEmptied(shape, edits, theirs, target)
    await target.refresh()
    forgetSubmitted()

    const message = [target.saved, ...notes, ...describeUnconfirmed(shape, edits, write.changes)].join(' ').trim()
    if (message) toast(message)
    return response
  }

  return {
    values,
    dirty: Object.keys(edits.after).length > 0,
    set,
    /** The props of a field's input. */
    bind: <F extends keyof V & string>(field: F) => ({
      field,
      value: values[field],
      onChange: (value: V[F]) => set({ [field]: value } as unknown as Partial<V>),
    }),
    /** Sends the user's changes. Lists and maps keep what others have changed, and the user decides about a field that both changed. */
    save,
  }
}

/** The state of a form with its own inputs. Get `stored` from useFresh or <Fresh>. */
export function useEditor<S, V extends object>(shape: Shape<S, V>, stored: S) {
  const [edits, setEdits] = useState(none)
  return { ...bindEdits(edits, setEdits, shape, stored), reset: () => setEdits(none) }
}

/** The state of a form that is built from a schema, which may load later. */
export function useEdits() {
  const [edits, setEdits] = useState(none)

  /** The form for a `stored` record, or for a new one with these initial values. */
  function of(schema: Schema, stored: Fields) {
    const shape: Shape<Fields, Values> = {
      values: (record) => initial(schema, record),
      body: (values, before) => ({ ...toBody({ ...schema, required: before && schema.required }, values as Values, before) }),
      label: (field) => schema.properties[field]?.title,
    }
    const { values, set, save } = bindEdits(edits, setEdits, shape, stored)

    return {
      /** For SchemaForm and Fields. */
      props: { schema, values, onChange: (next: Values) => set(differing(next, values)) },
      /** The body that creates a record: all of `fields` that have a value. */
      all: (fields: readonly string[]) => toBody(schema, Object.fromEntries(Object.entries(values).filter(([f]) => fields.includes(f)))),
      save,
    }
  }

  return { of, dirty: Object.keys(edits.after).length > 0, reset: () => setEdits(none) }
}

export type EditedForm = ReturnType<ReturnType<typeof useEdits>['of']>
