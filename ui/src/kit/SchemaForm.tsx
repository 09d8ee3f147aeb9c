import './parts.css'
import { lazy, Suspense, use } from 'react'
import type { Schema } from '../api/schema'
import { Check, SecretField, Select, TextArea, TextField } from '.'
import { isPem, isPrivateKey, isSecret, type Values } from './fields'
import { SecretArea } from './SecretArea'
import { words } from './text'
import { Wrong } from './wrong'

export { current, duration, initial, isSecret, toBody, type Values } from './fields'
export { words } from './text'

const PolicyField = lazy(() => import('./PolicyField'))

/** Fields for what the server says that a request takes. `skip` leaves some out, `only` names and orders those shown; `first` come before them. */
export function SchemaForm({
  schema,
  values,
  onChange,
  skip = [],
  only,
  first = [],
}: {
  schema: Schema
  values: Values
  onChange: (values: Values) => void
  skip?: string[]
  only?: string[]
  first?: { name: string; label: string; hint?: string; value: string; onChange: (v: string) => void }[]
}) {
  const names =
    only ??
    Object.keys(schema.properties)
      .filter((n) => !skip.includes(n))
      .sort()
  const wrong = use(Wrong)
  const required = (name: string) => !!schema.required?.includes(name)
  const set = (name: string) => (value: string) => onChange({ ...values, [name]: value })
  return (
    <>
      {first.map((f) => (
        <TextField key={f.name} label={f.label} hint={f.hint} value={f.value} onChange={f.onChange} code />
      ))}
      {[...names.filter(required), ...names.filter((n) => !required(n))].map((name) => {
        const p = schema.properties[name]
        if (!p) return null
        const problem = wrong?.field === name ? wrong.message : undefined
        const common = {
          label: p.title ?? words(name),
          hint: p.description,
          value: values[name] ?? '',
          onChange: set(name),
          required: required(name),
          problem,
          placeholder: p.format === 'duration' ? undefined : p.example,
        }
        if (p.input) return <p.input key={name} {...common} />
        if (p.type === 'boolean')
          return (
            <div key={name} className="field">
              <Check checked={values[name] === 'true'} onChange={(on) => set(name)(String(on))}>
                {common.label}
                {p.description && (
                  <span className="muted small">
                    <br />
                    {p.description}
                  </span>
                )}
              </Check>
              {problem && (
                <div className="problem" role="alert">
                  {problem}
                </div>
              )}
            </div>
          )
        if (isSecret(name)) return <SecretField key={name} {...common} />
        if (isPrivateKey(name)) return <SecretArea key={name} {...common} />
        if (p.enum) return <Select key={name} {...common} options={choices(p.enum, common.value, p.default, common.required, p.labels)} />
        if (isPem(name)) return <TextArea key={name} {...common} rows={3} code placeholder={p.example ?? '-----BEGIN CERTIFICATE-----'} />
        if (p.type === 'array' && /(^|_)policies$/.test(name))
          return (
            <Suspense key={name}>
              <PolicyField {...common} hint={`${p.description ?? ''} One per line.`} />
            </Suspense>
          )
        if (p.type === 'array') return <TextArea key={name} {...common} rows={2} hint={`${p.description ?? ''} One per line.`} code />
        if (p.type === 'object') return <TextArea key={name} {...common} rows={3} hint={`${p.description ?? ''} As JSON.`} code />
        return (
          <TextField
            key={name}
            {...common}
            code={p.format === 'duration'}
            hint={p.format === 'duration' ? `${p.description ?? ''} Such as ${p.example ?? '30m or 24h'}.` : p.description}
          />
        )
      })}
    </>
  )
}

/** What one may choose, with what is there now, and a line for leaving it to the server. */
function choices(of: string[], now: string, fallback: unknown, required: boolean, labels?: Record<string, string>) {
  const all = now && !of.includes(now) ? [now, ...of] : of
  return [
    ...(fallback === undefined && !of.includes('default') ? [{ value: '', label: required ? 'Choose…' : 'Default' }] : []),
    ...all.map((value) => ({ value, label: labels?.[value] ?? value })),
  ]
}

/** The fields that matter, `first`, in that order, and the others, `rest`, behind a fold. */
export function Fields({ first, rest, ...form }: { schema: Schema; values: Values; onChange: (values: Values) => void; first: string[]; rest: string[] }) {
  const wrong = use(Wrong)
  return (
    <>
      <div className="form-grid">
        <SchemaForm {...form} only={first} />
      </div>
      {rest.length > 0 && (
        <details className="fold" open={!!wrong && rest.includes(wrong.field)}>
          <summary>
            {rest.length} more {rest.length === 1 ? 'setting' : 'settings'}
          </summary>
          <div className="form-grid">
            <SchemaForm {...form} only={rest} />
          </div>
        </details>
      )}
    </>
  )
}
