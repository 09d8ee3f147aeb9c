import { useQuery } from '@tanstack/react-query'
import { isMissing } from '../../api/errors'
import { useLinkedTab } from '../../kit/useLinkedTab'
import { type Kv, metadata, secret } from './kv'

/** Loads what the selected tab needs. Reading a secret counts as a use, so the Access, Metadata and Kubernetes tabs do not. */
export function useSecretPage(kv: Kv, path: string, version: number | undefined) {
  const [selected, setTab] = useLinkedTab()
  const meta = useQuery(metadata(kv, path))
  const needsData = !!kv.own || !['access', 'metadata', 'readers'].includes(selected ?? 'data')
  const value = useQuery({ ...secret(kv, path, version), enabled: needsData })
  return {
    tab: selected === 'metadata' && !meta.data ? 'access' : selected,
    setTab,
    meta: meta.data,
    value,
    missing: isMissing(needsData ? value.error : meta.error),
    loading: selected === undefined ? value.isPending : selected === 'metadata' && meta.isLoading,
  }
}
