import { useQuery } from '@tanstack/react-query'
import { isMissing } from '../../api/errors'
import { useLinkedTab } from '../../kit/useLinkedTab'
import { type Kv, metadata, secret } from './kv'

/** Loads what the selected tab needs. Reading a secret counts as a use, so tabs without its data do not start that. */
export function useSecretPage(kv: Kv, path: string, version: number | undefined) {
  const [selected, setTab] = useLinkedTab()
  const meta = useQuery(metadata(kv, path))
  const needsData = !!kv.own || !['access', 'metadata', 'readers', 'versions'].includes(selected ?? 'data')
  const value = useQuery({ ...secret(kv, path, version), enabled: (query) => needsData || query.state.data !== undefined })
  const needsMetadata = selected === 'metadata' || selected === 'versions'
  return {
    tab: needsMetadata && !meta.data ? 'access' : selected,
    setTab,
    meta: meta.data,
    value,
    missing: isMissing(needsData ? value.error : meta.error),
    loading: selected === undefined ? value.isPending : needsMetadata && meta.isLoading,
  }
}
