import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useNavigate, useParams } from '@tanstack/react-router'
import { useState } from 'react'
import { remove, writeFields } from '../../api/client'
import { isForbidden } from '../../api/errors'
import { allows, capabilities } from '../../api/queries'
import { useRequestSchema, withHints } from '../../api/schema'
import { Button, Confirm, Empty, Loading, Note, PageHead, Problem, TextField, toast, warn } from '../../kit'
import { useFresh } from '../../kit/Fresh'
import type { Guard } from '../../kit/guard'
import { ActForm, Trail } from '../../kit/parts'
import { current, Fields } from '../../kit/SchemaForm'
import { useEdits } from '../../kit/useEdits'
import { AppRole } from './AppRole'
import { LeftoversDialog } from './LeftoversDialog'
import { settings, tokenFields, useMethod } from './methods'

/** A role, user or certificate of a method: the form is what the server says that its write takes. */
export function EditItem() {
  const { mount = '', of = '', name = '' } = useParams({ strict: false })
  return <Item key={name} at={mount} of={of} name={name} />
}

export function CreateItem() {
  const { mount = '', of = '' } = useParams({ strict: false })
  return <Item at={mount} of={of} />
}

function MethodTrail({ at }: { at: string }) {
  return (
    <Trail
      steps={[
        { label: 'Auth methods', link: { to: '/auth' } },
        { label: `${at}/`, link: { to: '/auth/$mount', params: { mount: at } } },
      ]}
    />
  )
}

/** For a token that may not read the role. Its role ID and secret IDs have paths of their own. */
function AppRoleCredentials({ at, name }: { at: string; name: string }) {
  return (
    <div>
      <PageHead above={<MethodTrail at={at} />} title={name} about="You see only the credentials that your token is allowed to get." />
      <AppRole at={at} role={name} />
    </div>
  )
}

/** Whether other values make a usually required field unnecessary. */
const isOptional = (field: string, values: Record<string, string>) =>
  (field === 'bound_service_account_namespaces' && !!values.bound_service_account_namespace_selector) ||
  (field === 'allowed_redirect_uris' && values.role_type === 'jwt')

function Item({ at, of, name }: { at: string; of: string; name?: string }) {
  const client = useQueryClient()
  const navigate = useNavigate()
  const { mount, kind, loading, error: failed } = useMethod(at)
  const items = kind?.items?.find((i) => i.path === of)
  const base = `auth/${at}/${items?.path}`
  const edits = useEdits()
  const [called, setCalled] = useState('')
  const [deleting, setDeleting] = useState(false)
  const [leftovers, setLeftovers] = useState<string[]>()
  const described = useRequestSchema(`/${base}/${items?.param}`, !!items)
  const found = useFresh({ ...settings(`${base}/${name}`), enabled: !!items && !!name })
  const { data: caps } = useQuery({ ...capabilities([`${base}/${name ?? (called.trim() || 'new')}`]), enabled: !!items, select: (c) => Object.values(c)[0] })
  const schema = described.data && { ...withHints(described.data, items?.hints), required: name ? [] : items?.needs }
  const now = found.data
  if (!loading && !items)
    return (
      <Empty icon="user" title={mount ? `${at}/ has no ${of}` : `There is no auth method at ${at}/`}>
        <p>{mount ? 'Check the URL of this page.' : 'The auth method may have been disabled, or your policies do not give you access to it.'}</p>
      </Empty>
    )
  if (name && now === undefined && isForbidden(found.error) && mount?.type === 'approle') return <AppRoleCredentials at={at} name={name} />
  if (!items || !schema || (name && now === undefined)) {
    const trouble = failed ?? described.error ?? found.error
    return trouble ? <Problem error={trouble} retry={() => void (described.error ? described : found).refetch()} /> : <Loading />
  }
  if (name && now === null)
    return (
      <Empty icon="user" title={`There is no such ${items.one}`}>
        <p>It may have been deleted.</p>
      </Empty>
    )

  const fields = current(schema).filter((f) => !(name && f === 'role_id'))
  const first = [...items.first, ...tokenFields].filter((f) => fields.includes(f))
  // The server's default role type is oidc, even in a jwt method.
  const stored = now ?? { role_type: mount?.type }
  const { values } = edits.of(schema, stored).props
  const form = edits.of({ ...schema, required: schema.required?.filter((field) => !isOptional(field, values)) }, stored)
  const may = allows(caps, name ? 'update' : (items.createNeeds ?? 'create'))
  const changed = () => client.invalidateQueries({ queryKey: ['auth'] })
  const update = async (guard: Guard) => {
    const path = `${base}/${name}`
    const response = await form.save(guard, {
      path,
      send: (changes, checked) => writeFields(path, changes, checked),
      refresh: changed,
      saved: `${name} saved.`,
    })
    warn(response?.warnings)
  }
  const create = async (guard: Guard) => {
    const record = { kind: items.one, under: `${base}/`, name: called.trim() }
    const response = await guard.create(record, (checked) => writeFields(`${base}/${record.name}`, form.all(fields), checked))
    await changed()
    warn(response?.warnings)
    toast(`${record.name} saved.`)
    void navigate({ to: '/auth/$mount/$of/edit/$name', params: { mount: at, of, name: record.name }, ignoreBlocker: true })
  }
  const leave = async () => {
    for (const key of ['auth', 'identity', 'tokens']) await client.invalidateQueries({ queryKey: [key], refetchType: 'none' })
    void navigate({ to: '/auth/$mount', params: { mount: at }, ignoreBlocker: true })
  }
  return (
    <div>
      <PageHead above={<MethodTrail at={at} />} title={name ?? `Create a ${items.one}`}>
        {name && allows(caps, 'delete') && (
          <Button icon="trash" onPress={() => setDeleting(true)}>
            Delete
          </Button>
        )}
      </PageHead>
      <div className="stack">
        {name && mount?.type === 'approle' && <AppRole at={at} role={name} />}
        <div className="card pad">
          <ActForm
            action={name ? 'Save' : 'Create'}
            label={items.one}
            unsaved={edits.dirty || !!called}
            disabled={!may || (!name && !called.trim()) || (!!name && !edits.dirty)}
            onSubmit={name ? update : create}
          >
            {!name && <TextField label="Name" field="name" hint={items.nameHint} value={called} onChange={setCalled} code required autoFocus />}
            <Fields {...form.props} first={first} rest={fields} />
            {name && caps && !may && <Note>Your token may read this {items.one} but not change it.</Note>}
          </ActForm>
        </div>
      </div>
      {deleting && (
        <Confirm
          title={`Delete ${name}?`}
          action="Delete"
          typed={name}
          onClose={() => setDeleting(false)}
          run={async (confirmed) => {
            const warnings = (await remove(`${base}/${name}`, confirmed))?.warnings
            if (warnings?.length) setLeftovers(warnings)
            else await leave()
          }}
        >
          {items.deleted ?? 'All tokens issued through it are revoked, with their child tokens and leases. Applications that use them lose access at once.'}
        </Confirm>
      )}
      {leftovers && <LeftoversDialog title={`${name} was deleted`} warnings={leftovers} onClose={() => void leave()} />}
    </div>
  )
}
