import type { InputProps } from '../../api/schema'
import PolicyField from '../../kit/PolicyField'

/** The policies of a GitHub team or user, which the API takes as one comma-separated string. */
export function MappedPolicies({ value, onChange, ...props }: InputProps) {
  return <PolicyField {...props} hint={undefined} value={value.replaceAll(',', '\n')} onChange={(lines) => onChange(lines.replaceAll('\n', ','))} />
}
