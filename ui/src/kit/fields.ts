import type { Formed } from '../api/answers'
import { parse, stringify } from '../api/json'
import type { Schema } from '../api/schema'
import { duration } from './durations'
import { words } from './text'
import { FieldError } from './wrong'

// What forms know of the fields that the server describes.

/** What is typed, by field: text as the field takes it, lists a line each, objects as JSON, and "true" or "false". */
export type Values = Record<string, string>

const shown = (v: unknown) => (v === undefined || v === null ? '' : Array.isArray(v) ? v.join('\n') : typeof v === 'object' ? stringify(v, 2) : String(v))

/** Fields whose values are masked. */
export const isSecret = (name: string) => /(^|_)(password|password_hash|secret|reviewer_jwt|service_account_jwt|bindpass)$/.test(name)
/** Fields with a private key in PEM. They are masked too, but have several lines. */
export const isPrivateKey = (name: string) => /^(private_key|client_tls_key|tls_certificate_key)$/.test(name)
export const isPem = (name: string) => /((^|_)ca_cert|_ca_pem|^certificate|^tls_ca|^tls_certificate|^client_tls_cert)$/.test(name)

/** Fields that are worth asking for: not those that are there for old clients only, or for what this server has not. */
export const current = (schema: Schema): string[] =>
  Object.keys(schema.properties)
    .filter((n) => !/^(Old name of|Kept for compat|Not supported)|not supported yet/.test(schema.properties[n]?.description ?? ''))
    .sort()

/** The values that a form begins with: what is there, else the defaults. */
export function initial(schema: Schema, have: Record<string, unknown>): Values {
  return Object.fromEntries(
    Object.entries(schema.properties).map(([name, p]) => {
      const value = have[name] ?? p.default
      if (p.format !== 'duration') return [name, shown(value)]
      return [name, duration(typeof value === 'number' ? value : shown(value))]
    }),
  )
}

/** The fields of `after` whose values differ from those in `before`. */
export const differing = <T extends object>(after: T, before: T) =>
  Object.fromEntries(Object.entries(after).filter(([name, value]) => JSON.stringify(value) !== JSON.stringify(before[name as keyof T]))) as T

/** The body that replaces a record and changes only `changes`. The other fields are sent exactly as the server returned them. */
export function replacement(schema: Schema, record: Record<string, unknown>, changes: Formed): Formed {
  const kept = Object.entries(record).filter(([name, value]) => {
    const p = schema.properties[name]
    return p && value !== null && !p.description?.startsWith('Old name of')
  })
  return { ...Object.fromEntries(kept), ...changes }
}

/**
 * The request's body. An empty field is omitted, unless the user cleared it: it has a value in `had`, or it is a list with a default.
 * Throws FieldError for a value that cannot be sent.
 */
export function toBody(schema: Schema, values: Values, had: Record<string, unknown> = {}): Formed {
  const body: Record<string, unknown> = {}
  for (const [name, text] of Object.entries(values)) {
    const p = schema.properties[name]
    if (text.trim() === '' && schema.required?.includes(name)) throw new FieldError(name, `${p?.title ?? words(name)} is required.`)
    if (!p || (text.trim() === '' && shown(had[name] ?? (p.type === 'array' ? p.default : '')) === '')) continue
    if (p.type === 'boolean') body[name] = text === 'true'
    else if (p.type === 'array' && text.includes('-----BEGIN'))
      body[name] = text
        .split(/(?<=-----END [^-]+-----)/)
        .map((l) => l.trim())
        .filter(Boolean)
    else if (p.type === 'array')
      body[name] = text
        .split('\n')
        .map((l) => l.trim())
        .filter(Boolean)
    else if (p.type === 'object') {
      try {
        body[name] = parse(text.trim() || '{}')
      } catch {
        throw new FieldError(name, `${p.title ?? words(name)} is not JSON: write it as { "key": "value" }.`)
      }
    } else if (p.type === 'integer' && text.trim()) {
      if (!/^-?\d+$/.test(text.trim())) throw new FieldError(name, `${p.title ?? words(name)} must be a whole number.`)
      body[name] = Number(text)
    } else if (p.format === 'duration' && !text.trim()) {
      body[name] = '0' // a mount ignores an empty TTL, and other routes read it as 0
    } else body[name] = text
  }
  return body as unknown as Formed
}
