import { useQuery, useQueryClient } from '@tanstack/react-query'
import { Link, useNavigate, useParams } from '@tanstack/react-router'
import { type ReactNode, useState } from 'react'
import { type Envelope, read, write } from '../../api/client'
import { allows, capabilities } from '../../api/queries'
import { Note, PageHead, toast } from '../../kit'
import { ActForm, Loaded, Trail } from '../../kit/parts'
import { FieldError } from '../../kit/wrong'
import { BucketFields } from './BucketFields'
import { bodyOf, type Draft, draftOf } from './draft'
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
  const found = useQuery({
    queryKey: ['snapshots', 'plan', name],
    queryFn: async ({ signal }) => (await read(`${auto}/config/${name}`, { signal })).data,
    gcTime: 0,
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
  const [edits, setEdits] = useState<Partial<Draft>>({})
  const [saved, setSaved] = useState<{ name: string; warnings: string[] }>()
  const stored = draftOf(name, plan)
  const draft = { ...stored, ...edits }
  if (saved) return <KeepOutside {...saved} />
  return (
    <ActForm
      action="Test and save"
      label="Bucket"
      unsaved={Object.keys(edits).length > 0}
      cancel={() => void navigate(back)}
      onSubmit={async (guard) => {
        const body = bodyOf(draft, plan && stored)
        const called = plan ? draft.name : draft.name.trim()
        if (!called) throw new FieldError('name', 'Enter a name.')
        const record = { kind: 'schedule', under: `${auto}/config/`, name: called, isNew: !plan }
        const response = await confirmIfShared(guard, (consent) =>
          guard.save(record, (checked) => write(`${auto}/config/${called}`, { ...body, ...consent }, checked)),
        )
        const warnings = (response as Envelope<null> | null)?.warnings ?? [] // a response with warnings has no data
        setEdits({})
        void client.invalidateQueries({ queryKey: ['snapshots'] })
        const moved = Object.keys(body).some((field) => field.startsWith('aws_') || field === 'path_prefix')
        if (moved || warnings.length > 0) return setSaved({ name: called, warnings })
        toast('Saved.')
        await navigate({ ...back, ignoreBlocker: true })
      }}
    >
      <BucketFields draft={draft} plan={plan} set={(changes) => setEdits((now) => ({ ...now, ...changes }))} />
    </ActForm>
  )
}
