import { useQuery } from '@tanstack/react-query'
import { readFields } from '../../api/client'
import { explain, isForbidden } from '../../api/errors'
import { limited } from '../../api/limit'
import { allows, capabilities } from '../../api/queries'
import { Badge, type Column } from '../../kit'
import { seconds } from '../../kit/parts'
import { type Summary, summaries } from './summaries'
import { Tags } from './Tags'

/** The columns of `summaries[kind]`, for the records below `path`. Saving a record invalidates the queries below `prefix`. */
export const summaryColumns = (kind: string, path: string, prefix: string[]): Column<{ name: string }>[] =>
  (summaries[kind] ?? []).map((summary) => ({ head: summary.head, cell: ({ name }) => <Cell summary={summary} path={`${path}/${name}`} prefix={prefix} /> }))

/** The cells of a row share one request. Forms use another query key, so they never start from a list's older copy. */
function Cell({ summary, path, prefix }: { summary: Summary; path: string; prefix: string[] }) {
  const granted = useQuery(capabilities([path]))
  const denied = granted.isSuccess && !allows(granted.data[path], 'read')
  const { data, error } = useQuery({
    queryKey: [...prefix, 'summary', path],
    queryFn: async ({ signal }) => (await limited(signal, () => readFields(path, { signal }))).data,
    enabled: !granted.isPending && !denied,
    refetchOnWindowFocus: false,
    retry: false,
  })
  if (denied || isForbidden(error)) return <span className="muted">no access</span>
  if (error)
    return (
      <span title={explain(error).what}>
        <Badge kind="warn">failed to load</Badge>
      </span>
    )
  if (!data) return <span className="muted">…</span>
  const lines = Object.entries(summary.fields).flatMap(([field, label]) => {
    const value = data[field]
    if (value === true) return <div key={field}>{label}</div>
    if (typeof value === 'number' && value > 0) return <div key={field} className="nowrap">{`${label} ${seconds(value)}`}</div>
    const values = valuesOf(field, value)
    return values.length > 0 ? <Tags key={field} label={label} values={values} /> : []
  })
  return lines.length > 0 ? lines : <span className="muted">{summary.unset}</span>
}

/** Lists that some engines return as one string. */
const commaSeparated = ['value', 'groups', 'allowed_users', 'allowed_domains', 'cidr_list']

function valuesOf(field: string, value: unknown): string[] {
  if (!value) return []
  if (Array.isArray(value)) return value.map(String)
  if (typeof value === 'object') return Object.entries(value).map(([key, wanted]) => `${key}=${wanted}`)
  return commaSeparated.includes(field) ? String(value).split(/\s*,\s*/) : [String(value)]
}
