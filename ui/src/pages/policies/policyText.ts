import type { Formed } from '../../api/answers'
import type { Fields } from '../../api/records'
import type { Shape } from '../../kit/useEdits'

/** The form of an ACL policy or a password policy. The editor has only LF, and would report CRLF as a change. */
export const policyText: Shape<{ policy: string }, { policy: string }> = {
  values: ({ policy }) => ({ policy: policy.replace(/\r\n?/g, '\n') }),
  body: (values) => values,
}

/** The text that a save writes. The routes need it even if it has not changed. */
export const textToWrite = (changes: Formed, current: Fields) => String(Object.assign({}, current, changes).policy)
