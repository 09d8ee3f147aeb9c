import { useQuery, useQueryClient } from '@tanstack/react-query'
import { Link, useNavigate, useParams } from '@tanstack/react-router'
import { type ReactNode, useRef, useState } from 'react'
import type { Formed } from '../../api/answers'
import { type Envelope, read, write } from '../../api/client'
import type { Checked } from '../../api/permits'
import { allows, capabilities } from '../../api/queries'
import { Note, PageHead } from '../../kit'
import { useFresh } from '../../kit/Fresh'
import type { Guard } from '../../kit/guard'
import { ActForm, Loaded, Trail } from '../../kit/parts'
import { words } from '../../kit/text'
import { type Shape, useEditor } from '../../kit/useEdits'
import { FieldError } from '../../kit/wrong'
import { BucketFields } from './BucketFields'
import { type Draft, draftOf, parameters } from './draft'
import { KeepOutside } from './KeepOutside'
import { auto, inBucket, type Plan } from './plans'
import { confirmIfShared } from './sharedPrefix'

const back = { to: '/cluster/snapshots' } as const

/** Creates or edits a schedule that writes snapshots to a bucket. */
export default function Bucket() {
  const { name } = useParams({ strict: false }) as { name?: string }
  return (
    <div>
      <PageHead
        above={<Trail steps={[{ label: 'Snapshots', link: back }]} />}
        title={name ?? 'Back up to a bucket'}
        about="Snapshots in a bucket survive the loss of this cluster. The secrets in each snapshot are encrypted."
      />
      <MayWrite path={`${auto}/config/${name ?? draftOf('').name}`}>{name ? <Stored key={name} name={name} /> : <Form />}</MayWrite>
    </div>
  )
}

function MayWrite({ path, children }: { path: string; children: ReactNode }) {
  return (
    <Loaded of={useQuery(capabilities([path]))}>
      {(have) =>
        allows(have[path], 'update', 'sudo') ? (
          children
        ) : (
          <Note>
            Your token is not allowed to create or change this schedule. Saving a schedule requires “update” and “sudo” at <code>{path}</code>. Ask an
            administrator for access, or sign in with another token.
          </Note>
        )
      }
    </Loaded>
  )
}

function Stored({ name }: { name: string }) {
  const found = useFresh({
    queryKey: ['snapshots', 'plan', name],
    queryFn: async ({ signal }) => (await read(`${auto}/config/${name}`, { signal })).data,
  })
  return (
    <Loaded of={found}>
      {(plan) =>
        inBucket(plan) ? (
          <Form name={name} plan={plan} />
        ) : (
          <Note>
            This schedule writes to a local directory. Edit it in <Link {...back}>the list of schedules</Link>.
          </Note>
        )
      }
    </Loaded>
  )
}

function Form({ name = '', plan }: { name?: string; plan?: Plan }) {
  const client = useQueryClient()
  const navigate = useNavigate()
  const [saved, setSaved] = useState<{ name: string; warnings: string[] }>()
  const isMoved = useRef(false) // by any save, because one that fails may still have arrived
  const shape: Shape<Plan | undefined, Draft> = {
    values: (stored) => draftOf(name, stored),
    body: (values) => parameters({ ...draftOf(name, plan), ...values }),
    label: (field) => words(field.replace(/^aws_(s3_)?/, '')),
  }
  const { values: draft, dirty, set, save } = useEditor(shape, plan)
  if (saved) return <KeepOutside {...saved} />

  async function submit(guard: Guard) {
    const called = plan ? name : draft.name.trim()
    const path = `${auto}/config/${called}` as const
    const refresh = () => client.invalidateQueries({ queryKey: ['snapshots'] })

    async function send(body: Formed | ReturnType<typeof parameters>, checked: Checked) {
      isMoved.current ||= Object.keys(body).some((field) => field.startsWith('aws_') || field === 'path_prefix')
      const response = await confirmIfShared(guard, (consent) => write(path, { ...body, ...consent }, checked))
      return { warnings: (response as Envelope<null> | null)?.warnings ?? [] } // a response with warnings has no data
    }

    async function create() {
      const body = parameters(draft)
      if (!called) throw new FieldError('name', 'Enter a name.')

      const result = await guard.create({ kind: 'schedule', under: `${auto}/config/`, name: called }, (checked) => send(body, checked))
      void refresh()
      return result
    }

    const result = plan ? await save(guard, { path, send, refresh, saved: 'Saved.' }) : await create()
    if (!result) return
    if (isMoved.current || result.warnings.length > 0) return setSaved({ name: called, warnings: result.warnings })
    await navigate({ ...back, ignoreBlocker: true })
  }

  return (
    <ActForm action="Test and save" label="Bucket" unsaved={dirty} cancel={() => void navigate(back)} onSubmit={submit}>
      <BucketFields draft={draft} plan={plan} set={set} />
    </ActForm>
  )
}
