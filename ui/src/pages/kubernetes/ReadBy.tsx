import { Card } from '../../kit/parts'
import type { Consumers } from './consumers'
import { List } from './List'

/** Which resources in Kubernetes use one secret. */
export function ReadBy({ of, version }: { of: Consumers; version?: number }) {
  const behind = version
    ? of.resources.filter(
        (c) => c.state === 'Valid' && c.paths.length === 1 && !c.paths[0]?.endsWith('/') && /^\d+$/.test(c.version) && Number(c.version) < version,
      ).length
    : 0
  return (
    <Card title="Used in Kubernetes by" flush>
      <List label="Used in Kubernetes by" rows={of.resources} />
      <p className="card-body muted small">
        The secrets operators running in Kubernetes report this list.{' '}
        {behind > 0 && `${behind} ${behind === 1 ? 'resource has' : 'resources have'} an older version than the current one (${version}). `}
        {of.resources.length < of.total && `Showing the first ${of.resources.length} of ${of.total}.`}
      </p>
    </Card>
  )
}
