import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useEffect, useRef, useState } from 'react'
import { reportOptions } from '../../api/access'
import { Dialog, Loading, Note } from '../../kit'
import { Loaded } from '../../kit/parts'
import { named, type Of } from '../identity/identity'
import { checkGiven, checkRemoved } from './effect'
import { GrantForm } from './GrantForm'
import { GrantList } from './GrantList'
import { findPolicies, type Grantee } from './grants'
import { fullPath, type Level, specialPart, type Target } from './policy'
import './grant.css'

/** Access that was given, or removed if there is no level. */
interface Change {
  grantee: Grantee
  level?: Level
}

export default function AccessDialog({ target, onClose }: { target: Target; onClose: () => void }) {
  const special = specialPart(target)
  return (
    <Dialog title={`Access to ${fullPath(target)}`} onClose={onClose} wide>
      {special ? (
        <Note kind="warn">
          This path contains <code>{special}</code>, which has a special meaning in policies. To give access, move it to another name first.
        </Note>
      ) : (
        <Grants target={target} />
      )}
    </Dialog>
  )
}

function Grants({ target }: { target: Target }) {
  const client = useQueryClient()
  const [change, setChange] = useState<Change>()
  const choices = useQuery({
    ...reportOptions,
    queryKey: ['grants', target, 'choices'],
    queryFn: async ({ signal }) => {
      const listGrantees = async (of: Of): Promise<Grantee[]> => {
        const all = await client.fetchQuery({ ...named(of), staleTime: 0 })
        return all.map(({ id, name, label }) => ({ of, id, name, label: of === 'group' ? `${label} (group)` : label }))
      }
      const [policies, people, groups] = await Promise.all([findPolicies(target, signal), listGrantees('entity'), listGrantees('group')])
      return { policies, grantees: [...people, ...groups] }
    },
  })

  async function apply(next: Change, write: () => Promise<void>) {
    setChange(undefined)
    try {
      await write()
    } finally {
      // A write can succeed although its response is lost. Reads that are still in flight may predate it.
      await client.cancelQueries({ queryKey: ['grants'] })
      for (const key of ['identity', 'policies', 'access', 'capabilities', 'usable', 'grants']) void client.invalidateQueries({ queryKey: [key] })
    }
    setChange(next)
  }

  return (
    <Loaded of={choices}>
      {(data) => (
        <div className="stack grants">
          <GrantForm target={target} {...data} onGive={(grantee, level, write) => apply({ grantee, level }, write)} />
          {change && <Result target={target} {...change} />}
          <GrantList target={target} {...data} onRemove={(grantee, write) => apply({ grantee }, write)} />
        </div>
      )}
    </Loaded>
  )
}

function Result({ target, grantee, level }: Change & { target: Target }) {
  const { data } = useQuery({
    ...reportOptions,
    queryKey: ['grants', target, 'result', grantee, level],
    queryFn: (context) => (level ? checkGiven(target, grantee, level, context) : checkRemoved(target, grantee, context)),
  })

  // The button that had the focus is now disabled or gone.
  const box = useRef<HTMLDivElement>(null)
  useEffect(() => box.current?.focus(), [])

  return (
    <div ref={box} className="grant-result break" role="status" tabIndex={-1}>
      {data ? <Note kind={data.kind}>{data.text}</Note> : <Loading what="Checking the result" />}
    </div>
  )
}
