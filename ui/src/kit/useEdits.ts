import { useState } from 'react'
import type { Fields } from '../api/records'
import type { Schema } from '../api/schema'
import { differing, initial, replacement, toBody, type Values } from './fields'

/**
 * The state of a form that is built from a schema. It holds only the fields that the user changed, so a save cannot change the others:
 * neither by converting them to text and back, nor by undoing what somebody else has saved since.
 */
export function useEdits() {
  const [edits, setEdits] = useState<Values>({})
  return {
    dirty: Object.keys(edits).length > 0,
    reset: () => setEdits({}),
    /** The form for a `stored` record, or for a new one with these initial values. */
    of(schema: Schema, stored: Fields) {
      const before = initial(schema, stored)
      const values = { ...before, ...edits }
      return {
        /** For SchemaForm and Fields. */
        props: { schema, values, onChange: (next: Values) => setEdits(differing(next, before)) },
        /** The body that creates a record: all of `fields` that have a value. */
        all: (fields: readonly string[]) => toBody(schema, Object.fromEntries(Object.entries(values).filter(([f]) => fields.includes(f)))),
        /** The body for a route that keeps the fields that a write omits. */
        changes: () => toBody(schema, edits, stored),
        /** The body for a route that resets them: the record as it is `now`, with the edits. */
        replacing: (now: Fields) => replacement(schema, now, toBody(schema, edits, stored)),
      }
    },
  }
}

export type EditedForm = ReturnType<ReturnType<typeof useEdits>['of']>
