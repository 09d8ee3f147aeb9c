import { useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { writeFields } from '../api/client'
import { useMay } from '../api/queries'
import { find, type Fields as Stored } from '../api/records'
import type { Schema } from '../api/schema'
import { Note } from '.'
import { replacement } from './fields'
import type { Guard } from './guard'
import { ActForm } from './parts'
import { current, Fields, isSecret, words } from './SchemaForm'
import { useEdits } from './useEdits'

/** Splits the fields into those that are shown at once and the rest. Without `wanted`, all are shown. */
function split(schema: Schema, wanted: string[] = []) {
  const all = current(schema),
    first = wanted.filter((f) => all.includes(f))
  return first.length > 0 ? { first, rest: all.filter((f) => !first.includes(f)) } : { first: all, rest: [] }
}

/** The secrets in a stored configuration. The server never returns them, and says at most that one is set. */
const storedSecrets = (schema: Schema, stored: Stored) =>
  Object.keys(stored).length === 0
    ? []
    : Object.keys(schema.properties).filter((f) => isSecret(f) && stored[`${f}_set`] !== false && (f !== 'oidc_client_secret' || stored.oidc_client_id))

/** The form of the single configuration record of an auth method or a secrets engine. */
export function ConfigForm({
  of,
  path,
  queryKey,
  schema,
  stored,
  first,
  merges,
  savedText = 'Configuration saved.',
}: {
  of: 'method' | 'engine'
  path: string
  /** The queries that a save invalidates. */
  queryKey: string[]
  schema: Schema
  /** null: not configured yet. */
  stored: Stored | null
  /** The fields that are shown at once. */
  first?: string[]
  /** A write keeps the fields that it omits. */
  merges?: boolean
  savedText?: string
}) {
  const client = useQueryClient()
  const edits = useEdits()
  const [warnings, setWarnings] = useState<string[]>([]) // of the last save
  const may = useMay(path, 'update')
  const form = edits.of(schema, stored ?? {})
  const save = async (guard: Guard) => {
    const lost = merges ? [] : storedSecrets(schema, (await find(path)) ?? {}).filter((f) => !form.props.values[f]?.trim())
    for (const field of lost)
      await guard.confirm({
        title: `Delete the stored ${field}?`,
        text: `Saving replaces the whole configuration, and “${words(field)}” is empty. Sign-ins that need this value will fail. To keep the value, cancel this dialog and enter the value again.`,
        action: 'Save without it',
      })
    const response = await form.save(guard, {
      path,
      optional: true,
      send: (changes, checked, now) => writeFields(path, merges ? changes : replacement(schema, now, changes), checked),
      refresh: () => client.invalidateQueries({ queryKey }),
      saved: savedText,
    })
    setWarnings(response?.warnings ?? [])
  }
  return (
    <div className="card pad">
      <ActForm action="Save configuration" unsaved={edits.dirty} disabled={!may} onSubmit={save}>
        {stored === null && <Note>This {of} is not configured yet.</Note>}
        {storedSecrets(schema, stored ?? {}).map((k) =>
          merges ? (
            <Note key={k}>“{words(k)}” is never shown. Leave the field empty to keep the stored value.</Note>
          ) : (
            <Note key={k} kind="warn">
              “{words(k)}” is never shown. Enter it again when you save; otherwise the stored value is deleted.
            </Note>
          ),
        )}
        <Fields {...form.props} {...split(schema, first)} />
        {warnings.map((w) => (
          <Note key={w} kind="warn">
            {w}
          </Note>
        ))}
        {!may && <Note>Your token may read this configuration but not change it.</Note>}
      </ActForm>
    </div>
  )
}
