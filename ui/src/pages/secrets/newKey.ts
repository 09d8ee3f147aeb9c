import type { Data } from './data'

export const keyExists = 'This key already exists, and was not changed. Choose another name, or cancel and edit its row.'

/** The audit log hashes values but not keys, so PASSWORD=… must not be saved as a key. */
export const assignmentAdvice = 'Move the text after “=” to the value field. A secret in a key name would appear unhashed in the audit log.'

/** Why a key cannot be added to `data`, if there is a reason. */
export function newKeyProblem(data: Data, key: string): string | undefined {
  if (key === '') return 'Enter a name for the key.'
  if (Object.hasOwn(data, key)) return keyExists
  if (key.includes('=')) return `${assignmentAdvice} For a name with “=”, edit the whole secret.`
  return undefined
}
