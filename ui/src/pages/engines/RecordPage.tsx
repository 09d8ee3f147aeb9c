import { useQueryClient } from '@tanstack/react-query'
import { Link, useNavigate } from '@tanstack/react-router'
import { type ReactNode, useState } from 'react'
import { remove } from '../../api/client'
import { isForbidden, isMissing } from '../../api/errors'
import type { Confirmed } from '../../api/permits'
import { useMay } from '../../api/queries'
import type { Fields } from '../../api/records'
import { Button, Confirm, capital, Empty, Note, PageHead, toast } from '../../kit'
import { useFresh } from '../../kit/Fresh'
import { mayDiscard } from '../../kit/leaving'
import { type TabOf, Tabs, Trail } from '../../kit/parts'
import { type FormLayout, Settings } from '../../kit/Settings'
import { type Collection, engineKey, engineTrail, linksOf, record } from './records'

export const EngineTrail = ({ mount }: { mount: string }) => <Trail steps={engineTrail(mount)} />

interface Props {
  mount: string
  of: Collection
  name: string
  form?: FormLayout
  /** Replaces the form, for a record that it cannot edit. */
  instead?: ReactNode
  /** Converts what a read returns to the fields of a write, if they differ. */
  toFields?: (read: Fields) => Fields
  actions?: ReactNode
  /** What the token can do with the record. If there is any, the form becomes the last tab. */
  tabs?: TabOf[]
  children?: ReactNode
}

/** A record with its `actions`, then `children`, then its form. Without a name, only the form that creates one. */
export function RecordPage({ mount, of, name, form, instead, toFields, actions, tabs = [], children }: Props) {
  const client = useQueryClient()
  const navigate = useNavigate()
  const found = useFresh({ ...record(mount, of.id, name), select: toFields })
  const links = linksOf(mount, of)
  const mayCreate = useMay(isMissing(found.error) ? `${mount}${of.id}/${name}` : '', of.createNeeds ?? 'create')
  // A page that has loaded stays, because it may show credentials.
  if (isMissing(found.error) && !found.data)
    return (
      <Empty icon="server" title={`There is no such ${of.one}`}>
        <p>It was deleted, or has not been created yet.</p>
        {mayCreate && (
          <Link className="button primary" {...links.page('')}>
            Create {of.one}
          </Link>
        )}
      </Empty>
    )
  const saved = async (savedName: string, isNew: boolean) => {
    await client.invalidateQueries({ queryKey: engineKey(mount) })
    if (isNew) void navigate({ ...links.page(savedName), ignoreBlocker: true })
  }
  const route = { under: `${mount}${of.id}/`, replaces: !!of.replaces, createNeeds: of.createNeeds, toFields }
  const settings = instead || (form && <Settings {...form} {...route} one={of.one} name={name} found={found} shown={readOnlyValue} saved={saved} />)
  const mayRead = !!found.data || (!!found.error && !isForbidden(found.error))
  const settingsTab = mayRead && { id: 'settings', label: 'Settings', show: () => settings }
  const title = name || `Create ${/^[aeiou]/i.test(of.one) ? 'an' : 'a'} ${of.one}`
  return (
    <div>
      <PageHead above={<Trail steps={links.trail} />} title={title} about={name ? capital(of.one) : of.about}>
        {name && (
          <>
            {actions}
            {name !== of.builtIn && <DeleteButton mount={mount} of={of} name={name} />}
          </>
        )}
      </PageHead>
      {isMissing(found.error) && <Note kind="warn">This {of.one} has been deleted.</Note>}
      <div className="stack">
        {name && children}
        {tabs.length > 0 ? <Tabs label={capital(of.one)} tabs={[...tabs, settingsTab]} /> : settings}
      </div>
    </div>
  )
}

function readOnlyValue(field: string, value: unknown) {
  if (value === null || value === '') return undefined
  if (Array.isArray(value)) return value.join(', ')
  if (typeof value === 'object') return Object.keys(value).length > 0 && <code className="break">{JSON.stringify(value)}</code>
  if (/_(statements|url|rules|selector)$/.test(field)) return <code className="break">{String(value)}</code>
  return String(value)
}

function DeleteButton({ mount, of, name }: { mount: string; of: Collection; name: string }) {
  const client = useQueryClient()
  const navigate = useNavigate()
  const [asking, setAsking] = useState(false)
  const path = `${mount}${of.id}/${name}`
  if (!useMay(path, 'delete')) return null
  const run = async (confirmed: Confirmed) => {
    await remove(path, confirmed)
    await client.invalidateQueries({ queryKey: engineKey(mount), refetchType: 'none' })
    void navigate({ ...linksOf(mount, of).trail.at(-1)?.link, ignoreBlocker: true })
  }
  return (
    <>
      <Button icon="trash" onPress={async () => (await mayDiscard()) && setAsking(true)}>
        Delete
      </Button>
      {asking && (
        <Confirm title={`Delete ${name}?`} action="Delete" typed={name} onClose={() => setAsking(false)} run={run}>
          {of.deleted}
        </Confirm>
      )}
    </>
  )
}

/** Rotates the password of `account` after a confirmation, whose text is `children`. `path` is the route below the mount that `rotate` calls. */
export function RotateButton({
  mount,
  path,
  account,
  rotate,
  children,
}: {
  mount: string
  path: string
  account: string
  rotate: (confirmed: Confirmed) => Promise<unknown>
  children: ReactNode
}) {
  const client = useQueryClient()
  const [asking, setAsking] = useState(false)
  if (!useMay(mount + path, 'update')) return null
  const run = async (confirmed: Confirmed) => {
    await rotate(confirmed)
    await client.invalidateQueries({ queryKey: engineKey(mount) })
    toast('Rotated.')
  }
  return (
    <>
      <Button icon="refresh" onPress={() => setAsking(true)}>
        Rotate password…
      </Button>
      {asking && (
        <Confirm title={`Rotate the password of ${account}?`} action="Rotate" look="primary" onClose={() => setAsking(false)} run={run}>
          {children}
        </Confirm>
      )}
    </>
  )
}
