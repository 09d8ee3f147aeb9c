import type { Grant } from '../../api/generated'

const restrictions = {
  parameters: 'with certain parameters',
  wrapping: 'with response wrapping',
  list_filter: 'for keys that pass the policy’s list filter',
  event_types: 'for certain event types',
}

type Limited = Pick<Grant, 'if' | 'restrictions'>

/** The template values and constraints that limit an access; '' if there are none. */
export function conditionsOf(grant: Limited) {
  const values = Object.entries(grant.if ?? {}).map(([name, value]) => `if ${name} is "${value}"`)
  return [...values, ...(grant.restrictions ?? []).map((name) => restrictions[name])].join(' and ')
}

export function Conditions({ grant }: { grant: Limited }) {
  const conditions = conditionsOf(grant)
  if (!conditions) return null
  return (
    <p>
      <b>Only</b> {conditions}
    </p>
  )
}
