import { type ComponentProps, type InputHTMLAttributes, type ReactNode, type SelectHTMLAttributes, type TextareaHTMLAttributes, useId, useState } from 'react'
import { Button } from './Button'
import { Icon } from './icons'

/** What a field is called, what it is for and what is wrong with it, joined to its control. */
function Field({
  label,
  hint,
  problem,
  id,
  children,
  hideLabel,
}: {
  label: string
  hint?: ReactNode
  problem?: string
  id: string
  children: ReactNode
  hideLabel?: boolean
}) {
  return (
    <div className="field">
      <label htmlFor={id} className={hideLabel ? 'visually-hidden' : undefined}>
        {label}
      </label>
      {children}
      {hint && (
        <div className="hint" id={`${id}-hint`}>
          {hint}
        </div>
      )}
      {problem && (
        <div className="problem" id={`${id}-problem`} role="alert">
          {problem}
        </div>
      )}
    </div>
  )
}

interface FieldProps {
  label: string
  hint?: ReactNode
  problem?: string
  hideLabel?: boolean
  code?: boolean
}

function described(id: string, hint: unknown, problem: unknown) {
  return [hint && `${id}-hint`, problem && `${id}-problem`].filter(Boolean).join(' ') || undefined
}

// No browser is to remember, correct or send away what is typed here.
export const discreet = { autoCapitalize: 'none', autoComplete: 'off', autoCorrect: 'off', spellCheck: false } as const

export function TextField({
  label,
  hint,
  problem,
  hideLabel,
  code,
  onChange,
  ...rest
}: FieldProps & Omit<InputHTMLAttributes<HTMLInputElement>, 'onChange'> & { onChange?: (value: string) => void }) {
  const id = useId()
  return (
    <Field {...{ label, hint, problem, id, hideLabel }}>
      <input
        {...discreet}
        {...rest}
        id={id}
        className={code ? 'input code' : 'input'}
        aria-invalid={!!problem}
        aria-describedby={described(id, hint, problem)}
        onChange={(e) => onChange?.(e.target.value)}
      />
    </Field>
  )
}

/** A field for what is secret: dots, until its owner wants to see it. */
export function SecretField({
  label,
  hint,
  problem,
  hideLabel,
  onChange,
  ...rest
}: FieldProps & Omit<InputHTMLAttributes<HTMLInputElement>, 'onChange'> & { onChange?: (value: string) => void }) {
  const id = useId()
  const [shown, show] = useState(false)
  return (
    <Field {...{ label, hint, problem, id, hideLabel }}>
      <div className="input-group">
        <input
          {...discreet}
          {...rest}
          id={id}
          type={shown ? 'text' : 'password'}
          className="input code"
          aria-invalid={!!problem}
          aria-describedby={described(id, hint, problem)}
          onChange={(e) => onChange?.(e.target.value)}
        />
        <Button look="quiet" small icon={shown ? 'eyeOff' : 'eye'} aria-label={(shown ? 'Hide ' : 'Show ') + label} onPress={() => show(!shown)} />
      </div>
    </Field>
  )
}

export function TextArea({
  label,
  hint,
  problem,
  hideLabel,
  code,
  onChange,
  ...rest
}: FieldProps & Omit<TextareaHTMLAttributes<HTMLTextAreaElement>, 'onChange'> & { onChange?: (value: string) => void }) {
  const id = useId()
  return (
    <Field {...{ label, hint, problem, id, hideLabel }}>
      <textarea
        {...discreet}
        {...rest}
        id={id}
        className={code ? 'input code' : 'input'}
        aria-invalid={!!problem}
        aria-describedby={described(id, hint, problem)}
        onChange={(e) => onChange?.(e.target.value)}
      />
    </Field>
  )
}

export function Select({
  label,
  hint,
  problem,
  hideLabel,
  options,
  onChange,
  ...rest
}: FieldProps &
  Omit<SelectHTMLAttributes<HTMLSelectElement>, 'onChange'> & {
    options: { value: string; label: string }[]
    onChange?: (value: string) => void
  }) {
  const id = useId()
  return (
    <Field {...{ label, hint, problem, id, hideLabel }}>
      <select {...rest} id={id} className="input" aria-describedby={described(id, hint, problem)} onChange={(e) => onChange?.(e.target.value)}>
        {options.map((o) => (
          <option key={o.value} value={o.value}>
            {o.label}
          </option>
        ))}
      </select>
    </Field>
  )
}

export function Check({
  children,
  checked,
  onChange,
  ...rest
}: {
  children: ReactNode
  checked: boolean
  onChange: (on: boolean) => void
  'aria-label'?: string
}) {
  return (
    <label className="check">
      <input {...rest} type="checkbox" checked={checked} onChange={(e) => onChange(e.target.checked)} />
      <span>{children}</span>
    </label>
  )
}

/** Filters what is below it. The shortcut / leads to the page's first one. */
export function SearchField({
  label,
  value,
  onChange,
  onKeyDown,
  placeholder,
}: {
  label: string
  value: string
  onChange: (value: string) => void
  placeholder?: string
  onKeyDown?: ComponentProps<'input'>['onKeyDown']
}) {
  return (
    <div className="search">
      <Icon name="search" />
      <input
        {...discreet}
        type="search"
        className="input"
        aria-label={label}
        placeholder={placeholder ?? label}
        value={value}
        onChange={(e) => onChange(e.target.value)}
        onKeyDown={onKeyDown}
        data-search
      />
    </div>
  )
}

/** Two to four choices of which one holds. */
export function Segments<T extends string>({
  label,
  value,
  options,
  onChange,
}: {
  label: string
  value: T
  options: { value: T; label: string }[]
  onChange: (value: T) => void
}) {
  return (
    <div className="segments" role="group" aria-label={label}>
      {options.map((o) => (
        <button key={o.value} type="button" aria-pressed={o.value === value} onClick={() => onChange(o.value)}>
          {o.label}
        </button>
      ))}
    </div>
  )
}
