import { type ComponentProps, type ReactNode, use, useId, useState } from 'react'
import { Button } from './Button'
import { isSecret } from './fields'
import { Icon } from './icons'
import { PaddingNote } from './PaddedValue'
import { visible } from './visible'
import { Wrong } from './wrong'

interface FieldProps {
  label: string
  /** The name in the API. It appears beside the label, and ActForm shows errors about it at this input. */
  field?: string
  hint?: ReactNode
  problem?: string
  hideLabel?: boolean
  code?: boolean
}

type Props<Tag extends 'input' | 'textarea' | 'select'> = FieldProps & Omit<ComponentProps<Tag>, 'onChange'> & { onChange?: (value: string) => void }

/** The parts of a field: attributes for its wrapper and its control, its API name, and its error and hint. */
export function useField({ label, field, hint, problem: ownProblem }: FieldProps) {
  const id = useId()
  const wrong = use(Wrong)
  const problem = ownProblem ?? (wrong?.field === field ? wrong?.message : undefined)
  return {
    wrapper: { className: 'field', 'data-field': field, 'data-label': label },
    control: { id, 'aria-invalid': !!problem, 'aria-describedby': [hint && `${id}-hint`, problem && `${id}-problem`].filter(Boolean).join(' ') || undefined },
    // A record's name is usually part of the path, not a parameter.
    apiName: field && field !== 'name' && field !== label.toLowerCase() && <span className="api-name">{field}</span>,
    notes: (
      <>
        {problem && (
          <div className="problem" id={`${id}-problem`} role="alert">
            {problem}
          </div>
        )}
        {hint && (
          <div className="hint" id={`${id}-hint`}>
            {hint}
          </div>
        )}
      </>
    ),
  }
}

/** Returns the attributes of a control, and a function that adds its label, error and hint. */
function useControl<P extends FieldProps & { onChange?: (value: string) => void }>({ label, field, hint, problem, hideLabel, code, onChange, ...rest }: P) {
  const { wrapper, control, apiName, notes } = useField({ label, field, hint, problem })
  const attributes = {
    ...rest,
    ...control,
    className: code ? 'input code' : 'input',
    onChange: (e: { target: { value: string } }) => onChange?.(e.target.value),
  }
  const labelled = (input: ReactNode) => (
    <div {...wrapper}>
      <div className={hideLabel ? 'visually-hidden' : 'field-head'}>
        <label className="label" htmlFor={control.id}>
          {label}
        </label>
        {apiName}
      </div>
      {input}
      {notes}
    </div>
  )
  return [attributes, labelled] as const
}

// Browsers must not store or correct the input, or send it to a spell checker.
export const discreet = { autoCapitalize: 'none', autoComplete: 'off', autoCorrect: 'off', spellCheck: false } as const

export function TextField(props: Props<'input'>) {
  const [attributes, labelled] = useControl(props)
  return labelled(<input {...discreet} {...attributes} />)
}

/** A masked input, with a button that reveals it. ActForm asks before it stores a password with space at either end. */
export function SecretField(props: Props<'input'>) {
  const [attributes, labelled] = useControl({ ...props, code: true })
  const [shown, show] = useState(false)
  const isStored = props.autoComplete === 'new-password' || (!props.autoComplete && isSecret(props.field ?? ''))
  return labelled(
    <>
      <div className="input-group">
        <input {...discreet} {...attributes} type={shown ? 'text' : 'password'} data-stored={isStored || undefined} />
        <Button look="quiet" small icon={shown ? 'eyeOff' : 'eye'} aria-label={(shown ? 'Hide ' : 'Show ') + props.label} onPress={() => show(!shown)} />
      </div>
      <PaddingNote value={props.value} onChange={props.onChange} />
    </>,
  )
}

export function TextArea(props: Props<'textarea'>) {
  const [attributes, labelled] = useControl(props)
  return labelled(<textarea {...discreet} {...attributes} />)
}

export function Select({ options, ...props }: Props<'select'> & { options: { value: string; label: string }[] }) {
  const [attributes, labelled] = useControl(props)
  return labelled(
    <select {...attributes}>
      {options.map((o) => (
        <option key={o.value} value={o.value}>
          {visible(o.label, 'sentence')}
        </option>
      ))}
    </select>,
  )
}

type CheckProps = { checked: boolean; onChange: (on: boolean) => void }

export function Check({ children, onChange, ...rest }: CheckProps & { children: ReactNode; 'aria-label'?: string }) {
  return (
    <label className="check">
      <input {...rest} type="checkbox" onChange={(e) => onChange(e.target.checked)} />
      <span>{children}</span>
    </label>
  )
}

/** A checkbox with an API name, an error and a hint. */
export function CheckField({ checked, onChange, ...props }: FieldProps & CheckProps) {
  const { wrapper, control, apiName, notes } = useField(props)
  return (
    <div {...wrapper} className="field check-field">
      <div className="field-head">
        <Check {...control} checked={checked} onChange={onChange}>
          {props.label}
        </Check>
        {apiName}
      </div>
      {notes}
    </div>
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
