import { useState } from 'react'

/** The selected secrets of a folder, by their path relative to it. Filtering the list does not change it. */
export function useSelection() {
  const [names, setNames] = useState<ReadonlySet<string>>(new Set())
  const set = (changed: string[], selected: boolean) =>
    setNames((old) => {
      const next = new Set(old)
      for (const name of changed) selected ? next.add(name) : next.delete(name)
      return next
    })
  return { names, set }
}

export type Selection = ReturnType<typeof useSelection>
