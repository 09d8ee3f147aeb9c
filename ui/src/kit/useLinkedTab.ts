import { useSearch } from '@tanstack/react-router'
import { useState } from 'react'

/** The selected tab: the one in the URL's `tab` parameter, until the user selects another. */
export function useLinkedTab() {
  const { tab } = useSearch({ strict: false }) as { tab?: unknown }
  const linked = typeof tab === 'string' ? tab : undefined
  const [selected, select] = useState<{ id: string; linked?: string }>()
  return [selected && selected.linked === linked ? selected.id : linked, (id: string) => select({ id, linked })] as const
}
