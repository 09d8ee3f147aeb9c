import { useEffect, useState } from 'react'
import { restore } from '../api/auth'
import { usePendingToken } from '../api/queries'

/** Restores the session of a reload or of another tab. False until it is known whether there is one. */
export function useRestored() {
  const pending = usePendingToken()
  const [hasLooked, setLooked] = useState(false)
  const [isDone, setDone] = useState(false) // stays true while a later login is pending
  useEffect(() => void restore().finally(() => setLooked(true)), [])

  if (hasLooked && !pending && !isDone) setDone(true)
  return isDone
}
