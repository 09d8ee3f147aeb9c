import { useState } from 'react'
import { useUnmountSignal } from '../useUnmountSignal'
import { type Comparison, notStarted, readBatch, readSet, type Scope } from './read'

/** Keeps the values in state, not in a query, so that nothing refetches them and they are dropped with the component. */
export function useComparison(scope: Scope) {
  const signal = useUnmountSignal()
  const [comparison, setComparison] = useState<Comparison>()
  const [busy, setBusy] = useState(false)

  async function readAfter(previous: Comparison) {
    setBusy(true)
    setComparison(await readBatch(scope, previous, signal()))
    setBusy(false)
  }

  async function refresh(name: string) {
    const current = await readSet(scope, name, signal())
    setComparison((old) => old && { ...old, secrets: old.secrets.map((secret) => (secret.name === name ? current : secret)) })
    return current
  }

  return {
    comparison,
    busy,
    refresh,
    start: () => readAfter(notStarted),
    readMore: () => readAfter(comparison ?? notStarted),
  }
}
