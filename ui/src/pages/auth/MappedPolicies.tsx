import { lazy, Suspense } from 'react'
import type { InputProps } from '../../api/schema'

const PolicyField = lazy(() => import('../../kit/PolicyField'))

/** The policies of a GitHub team or user, which the API takes as one comma-separated string. */
export function MappedPolicies({ value, onChange, ...props }: InputProps) {
  return (
    <Suspense>
      <PolicyField {...props} hint={undefined} value={value.replaceAll(',', '\n')} onChange={(lines) => onChange(lines.replaceAll('\n', ','))} />
    </Suspense>
  )
}
