import { useState } from 'react'

/**
 * Like useState, for a result that is true only for `input`, such as the verdict on a typed signature. The result is cleared when the input
 * changes, and a response that arrives after the change is dropped. Inputs are compared as JSON.
 *
 * Keep a secret that is shown once in useState instead, because it must survive an edit.
 */
export function useResult<T>(input: unknown, initial?: T) {
  const key = JSON.stringify(input)
  const [held, setHeld] = useState({ key, result: initial })
  if (held.key !== key) setHeld({ key, result: undefined })

  /** Pass `requested` if the caller changed the input itself, after this render. */
  function setResult(result: T | undefined, requested = input) {
    const requestedKey = JSON.stringify(requested)
    setHeld((current) => (current.key === requestedKey ? { key: requestedKey, result } : current))
  }

  return [held.key === key ? held.result : undefined, setResult] as const
}
