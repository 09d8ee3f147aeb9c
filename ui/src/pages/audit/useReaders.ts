import { useInfiniteQuery } from '@tanstack/react-query'
import { useMemo } from 'react'
import { prefixFrom } from '../../api/namespace'
import { useNamespace } from '../../api/queries'
import { missingNodes } from './Coverage'
import { exportPath, readSearch } from './readSearch'
import { readersOf, successes } from './reads'

export const week = '604800'

/** Searches the audit log for the readers of the secret at an API path. `gaps` says why some may be missing. */
export function useReaders(path: string, period: string, rounds = 32) {
  const namespace = prefixFrom('', useNamespace())
  const found = useInfiniteQuery(readSearch(path, period, rounds))
  const { results, readers, exports } = useMemo(() => {
    const results = found.data?.pages.flatMap((page) => page.results) ?? []
    const records = results.flatMap((result) => result.records)
    return { results, readers: readersOf(records, { namespace, path }), exports: successes(records.filter((r) => r.request.path === exportPath)) }
  }, [found.data, namespace, path])

  const gaps = missingNodes(results)
  if (results.some((result) => result.skipped_lines > 0)) gaps.push('Damaged or oversized records were skipped.')
  if (found.hasNextPage) gaps.push('The search stopped early, so older reads may be missing.')
  const isPartial = gaps.length > 0 || results.some((result) => result.log_starts.length > 0)

  return { found, results, readers, exports, gaps, isPartial }
}
