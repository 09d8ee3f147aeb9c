import { createContext } from 'react'
import { ApiError, explain } from '../api/errors'
import { capital, words } from './text'

/** What is wrong with one field of a form, which is shown there. */
export class FieldError extends Error {
  readonly field: string
  constructor(field: string, text: string) {
    super(text)
    this.field = field
  }
}

/** What is wrong with a field of the form around it. */
export const Wrong = createContext<FieldError | undefined>(undefined)

// The server's text is about the field that it begins with; others may be named later, as what to change instead. Names without an
// underscore are words too: these count only where something is said of them.
const begins = '^(?:(?:missing|invalid|unknown|unsupported|unable to parse|the) )*'
const naming = (field: string) => new RegExp(`${begins}"?\\b${field}\\b"?${field.includes('_') ? '' : '(?= is | must | cannot |: |$)'}`)

/** The one of `fields` that the server, or the form, refused; its text has the words of the labels. */
export function wrongField(problem: unknown, fields: string[]): FieldError | undefined {
  if (problem instanceof FieldError) return fields.includes(problem.field) ? problem : undefined
  if (!(problem instanceof ApiError) || problem.status !== 400) return undefined
  const text = explain(problem)
    .what.replace(/^invalid value for field "(\w+)": /, '$1: ')
    .replace(/^missing (?:required field: )?(\w+)(?=$|:)/, '$1 is required')
  const found = fields.find((field) => naming(field).test(text))
  if (!found) return undefined
  const others = fields.filter((f) => f !== found && f.includes('_'))
  const said = others.reduce(
    (t, f) => t.replaceAll(new RegExp(`\\b${f}\\b`, 'g'), `“${words(f)}”`),
    text.replace(new RegExp(`"?\\b${found}\\b"?`), words(found)),
  )
  return new FieldError(found, `${capital(said)}${/[.!?]$/.test(said) ? '' : '.'}`)
}
