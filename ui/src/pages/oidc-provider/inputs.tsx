import { useQuery } from '@tanstack/react-query'
import type { ReactNode } from 'react'
import type { InputProps } from '../../api/schema'
import { Check, Loading, Select, TextArea, TextField } from '../../kit'
import { useField } from '../../kit/inputs'
import { recordNames } from '../engines/records'
import { named, type Of } from '../identity/identity'
import { Pick } from '../identity/Pick'
import { assignments, clientRows, keys, mount, scopes } from './collections'
import './oidc-provider.css'

// Inputs that offer existing records. A token that may not list them types their names or IDs instead.

interface Option {
  value: string
  label: string
}

const asOption = (name: string): Option => ({ value: name, label: name })
const linesOf = (text: string) => text.split('\n').filter(Boolean)

/** A list as plain text; `unit` is what each line holds. */
const Lines = ({ hint, unit, ...props }: InputProps & { unit: string }) => <TextArea {...props} hint={`${hint} One ${unit} per line.`} rows={2} code />

/** The hint and error of an input that consists of several controls. */
function Group({ children, ownLabel, ...props }: InputProps & { children: ReactNode; ownLabel?: boolean }) {
  const { wrapper, control, apiName, notes } = useField(props)
  return (
    <div {...wrapper} role="group" aria-label={props.label} aria-describedby={control['aria-describedby']}>
      {!ownLabel && (
        <div className={props.required ? 'field-head required' : 'field-head'}>
          <span className="label">{props.label}</span>
          {apiName}
        </div>
      )}
      {children}
      {notes}
    </div>
  )
}

/** A checkbox for each option, and for each stored value that is not among them. */
function Checkboxes({ options, none, ...props }: InputProps & { options: Option[] | undefined; none?: string }) {
  const chosen = linesOf(props.value)
  const unknown = chosen.filter((value) => !options?.some((o) => o.value === value))
  const all = options && [...options, ...unknown.map(asOption)]
  const toggle = (value: string, on: boolean) => props.onChange((on ? [...chosen, value].sort() : chosen.filter((v) => v !== value)).join('\n'))
  return (
    <Group {...props}>
      <div className="checkboxes">
        {!all && <Loading />}
        {all?.length === 0 && <span className="muted">{none}</span>}
        {all?.map((o) => (
          <Check key={o.value} checked={chosen.includes(o.value)} onChange={(on) => toggle(o.value, on)}>
            {o.label}
          </Check>
        ))}
      </div>
    </Group>
  )
}

export function AssignmentsInput(props: InputProps) {
  const { data, error } = useQuery(recordNames(mount, assignments.id))
  if (error) return <Lines {...props} hint="The assignments that define who may sign in. The assignment “allow_all” allows everybody." unit="name" />
  return <Checkboxes {...props} options={data?.map((name) => ({ value: name, label: name === assignments.builtIn ? `Everybody (${name})` : name }))} />
}

export function ScopesInput(props: InputProps) {
  const { data, error } = useQuery(recordNames(mount, scopes.id))
  return error ? <Lines {...props} unit="name" /> : <Checkboxes {...props} options={data?.map(asOption)} none="There are no scopes yet." />
}

export function ClientsInput(props: InputProps) {
  const { data, error } = useQuery(clientRows)
  if (error) return <Lines {...props} hint={`${props.hint} * allows all.`} unit="client ID" />
  return <Checkboxes {...props} options={data && [{ value: '*', label: 'All clients' }, ...data.map((c) => ({ value: c.client_id, label: c.name }))]} />
}

export function KeyInput(props: InputProps) {
  const { data, error } = useQuery(recordNames(mount, keys.id))
  return error ? <TextField {...props} code /> : <Select {...props} options={[...new Set([props.value, ...(data ?? [])])].sort().map(asOption)} />
}

function Members({ of, ...props }: InputProps & { of: Of }) {
  const { error } = useQuery(named(of))
  if (error) return <Lines {...props} unit="ID" />
  return (
    <Group {...props} ownLabel>
      <Pick label={props.label} of={of} value={linesOf(props.value)} onChange={(ids) => props.onChange(ids.join('\n'))} />
    </Group>
  )
}

export const GroupsInput = (props: InputProps) => <Members {...props} of="group" />
export const EntitiesInput = (props: InputProps) => <Members {...props} of="entity" />
