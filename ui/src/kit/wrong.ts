import { createContext } from 'react'
import { ApiError, explain } from '../api/errors'
import { capital } from './text'

/** An error that a form shows at one of its fields. */
export class FieldError extends Error {
  readonly field: string
  constructor(field: string, text: string) {
    super(text)
    this.field = field
  }
}

/** The field error of the enclosing form. */
export const Wrong = createContext<FieldError | undefined>(undefined)

export interface FormField {
  name: string
  label: string
  value?: string
}

const prefixes = /^(?:(?:missing|invalid|unknown|unsupported|(?:unable to|failed to|could not) (?:parse|base64-decode)|the) )*/
const aboutRecordName = /^(?:this name is taken|no segment of the name|an? (?:\w+ )?name (?:may|can|cannot|must) )/i

/** Names such as "password" are also ordinary words, so a mention alone does not identify the field. */
const isDistinct = (name: string) => /_|^(?:ttl|csr)$|dn$/.test(name)

function isSubject(text: string, { name, label }: FormField) {
  const rest = text.toLowerCase().replace(prefixes, '')
  return [name, name.replaceAll('_', ' '), label.toLowerCase()].some(
    (term) => rest.startsWith(term) && (/[_ ]/.test(term) ? /^(?:\W|$)/ : /^(?: (?:is|must|cannot) |: | "|$)/).test(rest.slice(term.length)),
  )
}

const quotesValue = (text: string, { value = '' }: FormField) =>
  value
    .split(/[\n,]/)
    .map((item) => item.trim())
    .some((item) => item && (text.includes(`"${item}"`) || text.includes(`"${item}/"`) || (/[.@]/.test(item) && text.split(' ').includes(item))))

/** Server errors have the form "cause: advice". The advice often names other fields, so the cause decides. */
function findField(text: string, fields: FormField[]) {
  const cause = text.split(/[:;.] /)[0] ?? ''
  const named = (name?: string) => fields.find((f) => f.name === name)
  const mentioned = cause.toLowerCase().split(/[ ,]+/).filter(isDistinct).find(named)
  const quoted = fields.filter((f) => quotesValue(cause, f))
  const requested = named(/: (?:set|request a shorter|restrict it with) (\w+)/.exec(text)?.[1])
  return fields.find((f) => isSubject(text, f)) ?? named(mentioned) ?? (quoted.length === 1 ? quoted[0] : requested)
}

/** Replaces API names with labels, except in quoted input, paths and name=value. */
function withLabels(text: string, culprit: FormField, fields: FormField[]) {
  const subjectAt = prefixes.exec(text)?.[0].length
  return text.replace(/"[^"]*"|[\w/={-]+(?:\.\w+)*/g, (word, at) => {
    const field = fields.find((f) => f.name === word)
    if (!field || !(isDistinct(word) || (field === culprit && at === subjectAt))) return word
    return at === 0 ? field.label : `“${field.label}”`
  })
}

/** Assigns an error to the field that caused it. Returns undefined if the error identifies none of `fields`. */
export function wrongField(problem: unknown, fields: FormField[]): FieldError | undefined {
  const has = (name: string) => fields.some((f) => f.name === name)
  if (problem instanceof FieldError) return has(problem.field) ? problem : undefined
  if (problem instanceof ApiError && problem.status !== 400) return undefined
  const { what } = explain(problem)
  if (has('name') && aboutRecordName.test(what)) return new FieldError('name', sentence(what))
  if (!(problem instanceof ApiError)) return undefined
  const text = what
    .replace(/^invalid value for field "(\w+)": /, '$1: ')
    .replace(/^missing (?:required field: )?(\w+)(?=$|:)/, '$1 is required')
    .replace(/["'](\w+)["']/g, (quoted, name, at) => (has(name) && (at === 0 || isDistinct(name)) ? name : quoted))
  const field = findField(text, fields)
  if (!field) return undefined
  const message = withLabels(text, field, fields)
  // Capitalizing a value would misquote it.
  return new FieldError(field.name, /^\S+ is not a valid value/.test(message) ? message : sentence(message))
}

const sentence = (text: string) => capital(text) + (/[.!?]$/.test(text) ? '' : '.')
