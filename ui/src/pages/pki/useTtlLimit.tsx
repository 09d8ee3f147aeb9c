import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { readFields, write } from '../../api/client'
import { useGrants } from '../../api/useGrants'
import { CheckField, Note, toast } from '../../kit'
import { secondsOf } from '../../kit/fields'
import { seconds } from '../../kit/parts'

/**
 * An engine shortens every certificate to its max lease TTL, which is 32 days by default. A form that creates a CA shows `notice`,
 * and calls `raise` before its request. It must not submit while `loading`, because the user has not seen the notice yet.
 */
export function useTtlLimit(mount: string) {
  const client = useQueryClient()
  const tune = `sys/mounts/${mount}tune` as const
  const grants = useGrants('', [tune])
  const mayRaise = !!grants?.(tune, 'update')
  const [agreed, setAgreed] = useState(true)
  const readLimit = async () => Number((await readFields(tune)).data.max_lease_ttl)
  const { data: limit, isFetched } = useQuery({ queryKey: ['tune', tune, 'limit'], retry: false, queryFn: readLimit })
  const loading = !grants || !isFetched

  const raise = async (ttl = '') => {
    const wanted = secondsOf(ttl) ?? 0
    if (!mayRaise || !agreed || !limit || wanted <= limit) return
    if (wanted <= (await readLimit())) return // never lower a limit that someone raised meanwhile
    await write(tune, { max_lease_ttl: `${wanted}s` })
    await client.invalidateQueries({ queryKey: ['tune'] })
    toast(`${mount} now allows TTLs of up to ${seconds(wanted)}.`)
  }

  const notice = (ttl = '') => {
    const wanted = secondsOf(ttl)
    if (loading || !wanted) return null
    if (!limit) return <Note>The max lease TTL of {mount} could not be checked. If it is shorter than this TTL, the certificate expires earlier.</Note>
    if (wanted <= limit) return null
    return (
      <>
        {mayRaise && (
          <CheckField
            label={`Raise the limit of ${mount} to ${seconds(wanted)}`}
            field="max_lease_ttl"
            hint={`This engine limits TTLs to ${seconds(limit)}. The new limit also applies to roles that have no max TTL.`}
            checked={agreed}
            onChange={setAgreed}
          />
        )}
        {!(mayRaise && agreed) && (
          <Note kind="warn">
            This CA will expire after only {seconds(limit)}, so its certificates need a shorter TTL.
            {!mayRaise && ` Ask an administrator to raise the max lease TTL of ${mount}.`}
          </Note>
        )}
      </>
    )
  }
  return { loading, notice, raise }
}
