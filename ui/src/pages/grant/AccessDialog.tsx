import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useEffect, useRef, useState } from 'react'
import { reportOptions } from '../../api/access'
import { Dialog, Loading, Note } from '../../kit'
import { Loaded } from '../../kit/parts'
import { checkGiven, checkRemoved } from './effect'
import { GrantForm } from './GrantForm'
import { GrantList } from './GrantList'
import { listGrantees } from './grantees'
import { findPolicies, type Grantee } from './grants'
import { fullPath, type Level, specialPart, type Target } from './policy'
import './grant.css'

/** Describes a new grant. Without a level, it describes a removed one. */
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
      const [policies, grantees] = await Promise.all([findPolicies(target, signal), listGrantees(client)])
      return { policies, grantees }
    },
  })

  async function apply(write: () => Promise<Grantee>, level?: Level) {
    setChange(undefined)

    let grantee: Grantee
    try {
      grantee = await write()
    } finally {
      // A write can succeed although its response is lost. Reads that are still in flight may predate it.
      await client.cancelQueries({ queryKey: ['grants'] })
      for (const key of ['identity', 'policies', 'access', 'capabilities', 'usable', 'grants']) void client.invalidateQueries({ queryKey: [key] })
    }
    setChange({ grantee, level })
  }

  return (
    <Loaded of={choices}>
      {(data) => (
        <div className="stack grants">
          <GrantForm target={target} {...data} onGive={apply} />
          {change && <Result target={target} {...change} />}
          <GrantList target={target} policies={data.policies} grantees={data.grantees.filter(({ user }) => !user)} onRemove={apply} />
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
