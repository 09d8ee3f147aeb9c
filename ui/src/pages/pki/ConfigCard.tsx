import type { ReactNode } from 'react'
import type { Formed } from '../../api/answers'
import { writeFields } from '../../api/client'
import { useMay } from '../../api/queries'
import type { Fields as Stored } from '../../api/records'
import { type Hints, type Schema, withHints } from '../../api/schema'
import { Note } from '../../kit'
import { useFresh } from '../../kit/Fresh'
import type { Guard, Question } from '../../kit/guard'
import { ActForm, Card, Loaded } from '../../kit/parts'
import { current, Fields, type Values } from '../../kit/SchemaForm'
import { Described } from '../../kit/Settings'
import { useEdits } from '../../kit/useEdits'
import { useCommands } from '../engines/commands'
import { ignoredFields } from './hints'
import { settings, useRefresh } from './pki'

interface Props {
  mount: string
  /** Below the mount: "config/crl". */
  path: string
  title: string
  about?: ReactNode
  hints: Hints
  first: string[]
  skip?: string[]
  /** The confirmation that saving these values needs, if any. */
  confirm?: (values: Values, stored: Stored) => Question | undefined
  /** Shown above the fields. `fill` sets some of them. */
  above?: (fill: (some: Values) => void, values: Values) => ReactNode
  /** For a record that is not at a fixed path, or that a plain write would reset. */
  custom?: { route: string; editable: boolean; display: (stored: Stored) => Stored; send: (changes: Formed) => Promise<unknown> }
}

/** A card that edits one settings record of the engine. It saves only the fields that the user changed. */
export function ConfigCard(props: Props) {
  const { mount, path, title, about, custom } = props
  const found = useFresh({ ...settings(mount, path), select: custom?.display })
  const command = useCommands(mount).write(path, '…')
  return (
    <Card title={title} about={about}>
      <Described at={`/${mount}${custom?.route ?? path}`} command={command}>
        {(schema) => <Loaded of={found}>{(stored) => <Form {...props} schema={schema} stored={stored} />}</Loaded>}
      </Described>
    </Card>
  )
}

function Form({ mount, path, title, hints, first, skip = [], confirm, above, custom, schema, stored }: Props & { schema: Schema; stored: Stored }) {
  const refresh = useRefresh(mount)
  const mayUpdate = useMay(mount + path, 'update')
  const editable = custom?.editable ?? mayUpdate
  const edits = useEdits()
  const form = edits.of(withHints(schema, hints), stored)
  const { values, onChange } = form.props
  const hidden = [...first, ...skip, ...ignoredFields(schema)]
  const rest = current(schema).filter((name) => !hidden.includes(name))
  const save = async (guard: Guard) => {
    const question = confirm?.(values, stored)
    if (question) await guard.confirm(question)
    await form.save(guard, {
      path: mount + path,
      toFields: custom?.display,
      send: custom?.send ?? ((changes, checked) => writeFields(mount + path, changes, checked)),
      refresh,
      saved: `${title} saved.`,
    })
  }
  return (
    <ActForm action="Save" label={title} unsaved={edits.dirty} disabled={!editable || !edits.dirty} onSubmit={save}>
      {above?.((some) => onChange({ ...values, ...some }), values)}
      <Fields {...form.props} first={first} rest={rest} />
      {!editable && edits.dirty && <Note>Your token may read these settings but not change them.</Note>}
    </ActForm>
  )
}
