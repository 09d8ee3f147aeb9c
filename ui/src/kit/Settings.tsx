import { useQuery } from '@tanstack/react-query'
import { type ReactNode, useState } from 'react'
import { writeFields } from '../api/client'
import { isForbidden } from '../api/errors'
import { allows, capabilities, type Need, useNamespace } from '../api/queries'
import type { Fields as Stored } from '../api/records'
import { type Hints, type Schema, useRequestSchema, withHints } from '../api/schema'
import { covers, usable } from '../api/usable'
import { Note, TextField, toast, warn } from '.'
import { replacement } from './fields'
import type { Guard } from './guard'
import { ActForm, Facts, Loaded } from './parts'
import { current, Fields, type Values, words } from './SchemaForm'
import { shellQuote, vaultCommand } from './shell'
import { timeField } from './timeField'
import { useEdits } from './useEdits'

/** Shows `children` to those who may do `what` at `path`; to others what they lack to do it (`to`: "create a root"), and `below` that. */
export function Allowed({ path, what, to, below, children }: { path: string; what: Need; to: string; below?: ReactNode; children: ReactNode }) {
  const found = useQuery({ ...capabilities([path]), select: (c) => c[path] ?? [] })
  return (
    <Loaded of={found}>
      {(have) =>
        allows(have, what) ? (
          children
        ) : (
          <>
            <Lacks to={to} what={what} path={path} />
            {below}
          </>
        )
      }
    </Loaded>
  )
}

/** What a token may not do, what it lacks for that, and what to do about it. */
function Lacks({ to, what, path }: { to: string; what: Need; path: string }) {
  return (
    <Note>
      Your token may {to}. This requires “{what.replace(' or ', '” or “')}” at <code className="break">{path}</code>. Ask an administrator for access, or sign
      in with another token.
    </Note>
  )
}

/**
 * A form of what the server says that a write to `at` takes, as its document spells it: "/pki/roles/{name}". Whoever may not read that gets
 * a form of `instead`; where there is none, as where what is left out would be lost, the command line that does it (`command`), and `below` that.
 */
export function Described({
  at,
  command,
  instead,
  below,
  children,
}: {
  at: string
  command: string
  instead?: Schema
  below?: ReactNode
  children: (schema: Schema) => ReactNode
}) {
  const found = useRequestSchema(at)
  const namespace = useNamespace()
  const undescribed = isForbidden(found.error) || (!!found.data && Object.keys(found.data.properties).length === 0)
  if (!undescribed) return <Loaded of={found}>{children}</Loaded>
  if (instead) return <>{children(instead)}</>
  return (
    <>
      <Note>
        <p>
          This form needs the server’s OpenAPI document, but a policy denies your token access to that document. Ask for “read” on{' '}
          <code className="break">sys/internal/specs/openapi</code>, or use the command line:
        </p>
        <p>
          <code className="break">{command.replace(/^vault write/, () => vaultCommand('write', namespace))}</code>
        </p>
      </Note>
      {below}
    </>
  )
}

/** Which fields the form of a record shows, and how. */
export interface FormLayout {
  above?: ReactNode // shown between the name and the fields
  checkName?: (name: string) => ReactNode // a note about the name of a new record
  first: string[]
  needs?: string[] // of a new one
  skip: string[]
  tall?: (field: string) => boolean
  begin?: Record<string, unknown> // initial values of a new record
  fixed?: Record<string, unknown> // values sent with a new record, in addition to the form's fields
  hints?: Hints
  param?: string // the name's placeholder in the OpenAPI document, if it is not {name}
  nested?: boolean // the name may contain slashes
  onEdit?: (values: Values) => void
}

interface Of extends FormLayout {
  one: string // what it is called: "role"
  under: string // where such are written: "pki/roles/"
  name: string // '' for a new one
  createNeeds?: Need // 'update' if the route does not tell creating from updating
  replaces: boolean // whether a write resets the fields that it omits
  toFields?: (read: Stored) => Stored // converts what a read returns to the fields of a write
  saved: (name: string, isNew: boolean) => Promise<unknown>
}

/** The settings of a thing with a name, to be changed by those who may and read by others; without a name the form that makes one. */
export function Settings({
  found: { data, error, refetch },
  shown,
  ...of
}: Of & { found: { data: Record<string, unknown> | undefined; error: unknown; refetch: () => unknown }; shown: (field: string, value: unknown) => ReactNode }) {
  const { one, under, name } = of
  const found = { data, error, refetch } // read at once: a query tells of what was looked at, and what is below may look only later
  const facts = (had: Record<string, unknown>) => (
    <div className="card pad">
      <Facts of={Object.entries(had).map(([n, v]) => [words(n), timeField(n, v) ?? shown(n, v)])} />
    </div>
  )
  const maybe = (
    <Allowed path={`${under}new`} what={of.createNeeds ?? 'create'} to={`not create a ${one} unless a policy allows the name that you choose`}>
      {null}
    </Allowed>
  )
  const form = (had: Record<string, unknown>) => (
    <Described at={`/${under}${of.param ?? '{name}'}`} command={`vault write ${shellQuote(under + (name || 'NAME'))} …`} below={name ? facts(had) : maybe}>
      {(schema) => <Form {...of} schema={schema} had={had} />}
    </Described>
  )
  if (!name) return form({})
  if (data === undefined && isForbidden(error)) return <Unreadable path={under + name} one={one} />
  if (data === undefined) return <Loaded of={found}>{facts}</Loaded>
  const limit = isForbidden(error) ? `not change this ${one}` : `read this ${one} but not change it`
  return (
    <Allowed path={under + name} what="update" to={limit} below={<Loaded of={found}>{facts}</Loaded>}>
      <Loaded of={found}>{form}</Loaded>
    </Allowed>
  )
}

/** A token that only uses the record, such as a role that issues certificates, gets no note about its settings. */
function Unreadable({ path, one }: { path: string; one: string }) {
  const { data, isPending } = useQuery(usable)
  if (isPending || data?.items.some((item) => covers(item, path))) return null
  return <Lacks to={`not see this ${one}`} what="read" path={path} />
}

function Form({
  one,
  under,
  name,
  replaces,
  createNeeds = 'create',
  first,
  needs,
  skip,
  tall,
  begin,
  fixed,
  above,
  checkName,
  nested,
  hints,
  onEdit,
  toFields,
  saved,
  schema: described,
  had,
}: Of & { schema: Schema; had: Record<string, unknown> }) {
  const schema = { ...withHints(described, hints), required: name ? described.required : needs }
  const edits = useEdits()
  const [called, setCalled] = useState('')
  const to = name || called.trim()
  const path = under + (to || 'new')
  const what = name ? 'update' : createNeeds
  const { data: may } = useQuery({ ...capabilities([path]), select: (c) => allows(c[path], what) })
  const form = edits.of(schema, name ? had : { ...fixed, ...begin })
  const known = current(schema).filter((f) => !skip.includes(f))
  const change = (values: Values) => {
    form.props.onChange(values)
    onEdit?.(values)
  }
  const update = async (guard: Guard) => {
    const response = await form.save(guard, {
      path,
      toFields,
      send: (changes, checked, current) => writeFields(path, replaces ? replacement(schema, current, changes) : changes, checked),
      refresh: () => saved(to, false),
      saved: `${to} saved.`,
    })
    warn(response?.warnings)
  }
  const create = async (guard: Guard) => {
    const response = await guard.create({ kind: one, under, name: to, nested }, (checked) => writeFields(path, { ...fixed, ...form.all(known) }, checked))
    warn(response?.warnings)
    toast(`${to} created.`)
    await saved(to, true)
  }
  return (
    <div className="card pad">
      <ActForm
        action={name ? 'Save' : 'Create'}
        label={one}
        unsaved={edits.dirty || !!called}
        disabled={!may || !to || (!!name && !edits.dirty)}
        onSubmit={name ? update : create}
      >
        {!name && <TextField label="Name" field="name" value={called} onChange={setCalled} code required autoFocus />}
        {!name && may === false && (
          <Lacks
            to={to ? `not create a ${one} with this name` : `not create a ${one} unless a policy allows the name that you choose`}
            what={what}
            path={to ? path : `${under}NAME`}
          />
        )}
        {!name && checkName?.(to)}
        {above}
        <Fields {...form.props} onChange={change} first={first.filter((f) => known.includes(f))} rest={known} tall={tall} />
      </ActForm>
    </div>
  )
}
