import './parts.css'
import type { InputProps, Property, Schema } from '../api/schema'
import { CheckField, counted, SecretField, Select, TextArea, TextField } from '.'
import { isPem, isPrivateKey, isSecret, type Values } from './fields'
import PolicyField from './PolicyField'
import { SecretArea } from './SecretArea'
import { words } from './text'

export { current, initial, isSecret, toBody, type Values } from './fields'
export { words } from './text'

interface Props {
  schema: Schema
  values: Values
  onChange: (values: Values) => void
  /** Whether a field needs several lines, as SQL statements do. */
  tall?: (field: string) => boolean
}

/** The inputs of a request's schema, required ones first. `skip` omits some; `only` selects and orders them. */
export function SchemaForm({ schema, values, onChange, tall, skip = [], only }: Props & { skip?: string[]; only?: string[] }) {
  const names = (only ?? Object.keys(schema.properties).sort()).filter((name) => !skip.includes(name))
  const required = (name: string) => !!schema.required?.includes(name)
  return [...names.filter(required), ...names.filter((name) => !required(name))].map((name) => {
    const property = schema.properties[name]
    return (
      property && (
        <Input
          key={name}
          property={property}
          tall={tall?.(name)}
          field={name}
          label={property.title ?? words(name)}
          hint={property.description}
          required={required(name)}
          value={values[name] ?? ''}
          onChange={(value) => onChange({ ...values, [name]: value })}
        />
      )
    )
  })
}

function Input({ property: p, tall, ...props }: InputProps & { property: Property; tall?: boolean }) {
  const { field, value, hint = '' } = props
  const common = { ...props, placeholder: p.example }
  if (p.input) return <p.input {...common} />
  if (tall) return <TextArea {...common} rows={Math.min(Math.max(value.split('\n').length, 3), 12)} code />
  if (p.type === 'boolean') return <CheckField {...props} checked={value === 'true'} onChange={(on) => props.onChange(String(on))} />
  if (isSecret(field)) return <SecretField {...common} />
  if (isPrivateKey(field)) return <SecretArea {...common} />
  if (p.enum) return <Select {...props} options={choices(p.enum, value, p.default, props.required, p.labels)} />
  if (isPem(field)) return <TextArea {...props} rows={3} code placeholder={p.example ?? '-----BEGIN CERTIFICATE-----'} />
  if (p.type === 'array' && /(^|_)policies$/.test(field)) return <PolicyField {...props} />
  if (p.type === 'array') return <TextArea {...common} rows={2} hint={`${hint} One per line.`} code />
  if (p.type === 'object') return <TextArea {...common} rows={3} hint={`${hint} As JSON.`} code />
  if (p.format === 'duration') return <TextField {...props} hint={`${hint} Such as ${p.example ?? '30m, 12h or 90d'}.`} code />
  return <TextField {...common} />
}

/** What one may choose, with what is there now, and a line for leaving it to the server. */
function choices(of: string[], now: string, fallback: unknown, required: boolean, labels?: Record<string, string>) {
  const all = now && !of.includes(now) ? [now, ...of] : of
  return [
    ...(fallback === undefined && !of.includes('default') ? [{ value: '', label: required ? 'Choose…' : 'Default' }] : []),
    ...all.map((value) => ({ value, label: labels?.[value] ?? value })),
  ]
}

/** Shows the fields in `first`, and a fold with the other fields in `rest`. */
export function Fields({ first, rest, ...form }: Props & { first: string[]; rest: string[] }) {
  const folded = rest.filter((name) => !first.includes(name))
  return (
    <>
      <SchemaForm {...form} only={first} />
      {folded.length > 0 && (
        <details className="fold">
          <summary>{counted(folded.length, 'more setting')}</summary>
          <div className="form-grid">
            <SchemaForm {...form} only={folded} />
          </div>
        </details>
      )}
    </>
  )
}
