import type { Grant } from '../../api/generated'

const restrictions = {
  parameters: 'with certain parameters',
  wrapping: 'with response wrapping',
  list_filter: 'for keys that pass the policy’s list filter',
  event_types: 'for certain event types',
}

/** The template values and constraints that limit an access. */
export function Conditions({ grant }: { grant: Pick<Grant, 'if' | 'restrictions'> }) {
  const conditions = [
    ...Object.entries(grant.if ?? {}).map(([name, value]) => `if ${name} is "${value}"`),
    ...(grant.restrictions ?? []).map((name) => restrictions[name]),
  ]
  if (conditions.length === 0) return null
  return (
    <p>
      <b>Only</b> {conditions.join(' and ')}
    </p>
  )
}
