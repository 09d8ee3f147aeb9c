import type { ReactNode } from 'react'
import { useNamespace } from '../../api/queries'
import { Note } from '../../kit'

/** Other namespaces respond with 404, which would look like a cluster without schedules. */
export function RootOnly({ children }: { children: ReactNode }) {
  return useNamespace() === '' ? children : <Note>A snapshot contains all namespaces. Switch to the root namespace to manage snapshots.</Note>
}
