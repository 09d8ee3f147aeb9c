import { notifyManager, type Query, type QueryClient, useQueryClient } from '@tanstack/react-query'
import { useEffect, useState } from 'react'
import { probeSession } from '../api/auth'
import { explain, isOutage } from '../api/errors'
import { retryDelay, sleep, troubleListeners } from '../api/outage'
import { session } from '../api/session'
import { Note } from '../kit'
import './outage.css'

/** Says that the server is unavailable, above a page that stays usable. */
export function OutageBanner() {
  const outage = useOutage()
  const failedCheck = useFailedCapabilityCheck()
  const cause = outage ?? failedCheck
  if (!cause) return null

  return (
    <div className="outage-banner" role="status">
      <Note kind="warn">
        <p>
          <strong>{outage ? 'The server is unavailable.' : 'Your permissions could not be checked.'}</strong> This page may be incomplete or out of date.
          Retrying…
        </p>
        <p className="break">{explain(cause).what}</p>
      </Note>
    </div>
  )
}

/** Repeats the reads that failed or still hang. Writes are never repeated. */
async function resumeQueries(client: QueryClient) {
  const stalled = new Set(client.getQueryCache().findAll({ type: 'active', predicate: ({ state }) => isOutage(state.error) || state.fetchStatus !== 'idle' }))
  const filter = { predicate: (query: Query) => stalled.has(query) }

  await client.cancelQueries(filter)
  await client.refetchQueries(filter)
}

/** The error of the current outage. It polls only from the first sign of trouble until the server responds. */
function useOutage() {
  const client = useQueryClient()
  const [outage, setOutage] = useState<unknown>()

  useEffect(() => {
    let isPolling = false
    const poll = async () => {
      if (isPolling) return
      isPolling = true

      // One failed request may be its own route's fault. It is an outage if the token cannot be looked up either.
      let error = await probeSession()
      const wasDown = !!error
      while (error && troubleListeners.has(poll)) {
        setOutage(error)
        await sleep(retryDelay)
        error = await probeSession()
      }

      isPolling = false
      setOutage(undefined)
      if (wasDown && session.token()) await resumeQueries(client)
    }

    troubleListeners.add(poll)
    return () => void troubleListeners.delete(poll)
  }, [client])

  return outage
}

/** The error of a capability check that the page still waits for. A rate limit or a proxy can block only that route. */
function useFailedCapabilityCheck() {
  const cache = useQueryClient().getQueryCache()
  const [error, setError] = useState<unknown>()

  useEffect(() => {
    const failing = new Set<Query>()
    const show = notifyManager.batchCalls(setError) // the cache also changes while other components render
    return cache.subscribe(({ query }) => {
      if (!query.meta?.checksCapabilities) return

      if (query.isActive() && isOutage(query.state.fetchFailureReason)) failing.add(query)
      else failing.delete(query)

      const [first] = failing
      show(first?.state.fetchFailureReason)
    })
  }, [cache])

  return error
}
