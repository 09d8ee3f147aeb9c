import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { read, readFields, write } from '../../api/client'
import { session } from '../../api/session'
import { useGrants } from '../../api/useGrants'
import { CheckField, Note, toast } from '../../kit'
import { secondsOf } from '../../kit/fields'
import { seconds } from '../../kit/parts'

/** The limit also bounds the engine's roles, so it is raised only during the request. */
async function withLimit<T>(mount: string, wanted: number, request: () => Promise<T>): Promise<T> {
  const tune = `sys/mounts/${mount}tune` as const
  const previous = (await read('sys/internal/ui/mounts')).data.secret[mount]?.config?.max_lease_ttl // 0 if it is the server's
  if (previous === undefined) throw new Error(`The max TTL of ${mount} could not be read, so nothing was changed. Reload the page.`)
  if (previous >= wanted) return request()
  const uncancellable = { token: session.token(), namespace: session.namespace() }
  const restored = { max_lease_ttl: previous ? `${previous}s` : 'system' }
  const askFirst = (e: Event) => e.preventDefault() // a closed tab cannot restore the limit
  addEventListener('beforeunload', askFirst)
  try {
    await write(tune, { max_lease_ttl: `${wanted}s` }, uncancellable)
    return await request()
  } finally {
    await write(tune, restored, uncancellable).catch(() =>
      toast(`The max TTL of ${mount} may still be raised. Tune it back to “${restored.max_lease_ttl}”.`, 'bad'),
    )
    removeEventListener('beforeunload', askFirst)
  }
}

/**
 * An engine shortens every certificate to its max lease TTL, which is 32 days by default. A form that creates a CA shows `notice`,
 * and sends its request through `raiseFor`. It must not submit while `loading`, because the user has not seen the notice yet.
 */
export function useTtlLimit(mount: string) {
  const tune = `sys/mounts/${mount}tune` as const
  const grants = useGrants('', [tune])
  const mayRaise = !!grants?.(tune, 'update')
  const [agreed, setAgreed] = useState(true)
  const readLimit = async () => Number((await readFields(tune)).data.max_lease_ttl)
  const { data: limit, isFetched } = useQuery({ queryKey: ['tune', tune, 'limit'], retry: false, queryFn: readLimit })
  const loading = !grants || !isFetched

  const raiseFor = <T,>(ttl: string | undefined, request: () => Promise<T>) => {
    const wanted = secondsOf(ttl ?? '') ?? 0
    return mayRaise && agreed && limit && wanted > limit ? withLimit(mount, wanted, request) : request()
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
            label={`Raise the max TTL of ${mount} for this request`}
            field="max_lease_ttl"
            hint={`This engine limits TTLs to ${seconds(limit)}. That limit is restored afterwards.`}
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
  return { loading, notice, raiseFor }
}
