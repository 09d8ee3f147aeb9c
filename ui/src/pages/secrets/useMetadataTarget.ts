import { useQueryClient } from '@tanstack/react-query'
import { writeIn } from '../../api/client'
import type { Target } from '../../kit/useEdits'
import { at, type Kv } from './kv'

/** Where the forms of a secret's metadata save. */
export function useMetadataTarget(kv: Kv, path: string): Target<unknown> {
  const client = useQueryClient()
  return {
    path: at.metadata(kv, path),
    send: (changes, checked) => writeIn('kv-v2', kv.mount, `metadata/${path}`, changes, checked),
    refresh: () => client.invalidateQueries({ queryKey: ['kv', kv.mount, 'metadata'] }),
    saved: 'Metadata saved.',
  }
}
