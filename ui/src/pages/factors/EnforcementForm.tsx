import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { write } from '../../api/client'
import type { MfaapiEnforcementInfo } from '../../api/generated'
import { mounts } from '../../api/queries'
import { Check, Dialog, TextField, toast } from '../../kit'
import { Fresh } from '../../kit/Fresh'
import type { Guard } from '../../kit/guard'
import { useField } from '../../kit/inputs'
import { ActForm } from '../../kit/parts'
import { type Shape, useEditor } from '../../kit/useEdits'
import { Pick } from '../identity/Pick'
import { called, kinds, methods } from './factors'

const fields = ['mfa_method_ids', 'auth_method_types', 'auth_method_accessors', 'identity_group_ids', 'identity_entity_ids'] as const
type Lists = Record<(typeof fields)[number], string[]>

const shape: Shape<Partial<MfaapiEnforcementInfo>, Lists> = {
  values: (rule) => Object.fromEntries(fields.map((f) => [f, rule[f] ?? []])) as Lists,
  body: (lists) => lists,
}

const under = 'identity/mfa/login-enforcement/'

interface Props {
  rule?: MfaapiEnforcementInfo
  onClose: () => void
}

/** Says which logins need a second factor, and which. */
export function EnforcementForm({ rule, onClose }: Props) {
  return (
    <Dialog title={rule?.name ?? 'Add a rule'} onClose={onClose}>
      {rule ? (
        <Fresh<MfaapiEnforcementInfo> path={under + rule.name}>{(stored) => <Form rule={stored} onClose={onClose} />}</Fresh>
      ) : (
        <Form onClose={onClose} />
      )}
    </Dialog>
  )
}

function Form({ rule, onClose }: Props) {
  const client = useQueryClient()
  const { data: known = [] } = useQuery(methods)
  const { data: mounted } = useQuery(mounts)
  const [typed, setTyped] = useState('')
  const name = rule?.name ?? typed.trim()
  const { values: lists, bind, save } = useEditor(shape, rule ?? {})
  const types = [...new Set([...Object.values(mounted?.auth ?? {}).map((m) => m.type), ...lists.auth_method_types])].filter((t) => t !== 'token').sort()
  const accessors = Object.entries(mounted?.auth ?? {}).filter(([, m]) => m.accessor && m.type !== 'token')

  async function submit(guard: Guard) {
    if (lists.mfa_method_ids.length === 0) throw new Error('Choose at least one method.')
    if (fields.every((f) => f === 'mfa_method_ids' || lists[f].length === 0)) {
      throw new Error('Choose who the rule applies to: an auth method type, an auth method, a group or an entity.')
    }

    const path = `${under}${name}` as const
    const refresh = () => client.invalidateQueries({ queryKey: ['mfa'] })
    if (rule) {
      await save(guard, { path, send: (changes, checked) => write(path, changes, checked), refresh, saved: `${name} saved.` })
    } else {
      await guard.create({ kind: 'rule', under, name }, (checked) => write(path, lists, checked))
      await refresh()
      toast(`${name} saved.`)
    }
    onClose()
  }

  return (
    <ActForm action="Save" cancel={onClose} disabled={!name} onSubmit={submit}>
      {!rule && <TextField label="Name" field="name" value={typed} onChange={setTyped} code autoFocus required />}
      <Checks label="Any of these methods" {...bind('mfa_method_ids')} options={known.map((m) => [m.id, `${kinds[m.type]}: ${called(m)}`])} />
      <p className="muted">The rule applies to a login that matches an entry in any of the lists below.</p>
      <Checks label="Types of auth methods" {...bind('auth_method_types')} options={types.map((t) => [t, t])} />
      <Checks label="Auth methods" {...bind('auth_method_accessors')} options={accessors.map(([path, m]) => [m.accessor ?? '', path])} />
      <Pick label="Groups" of="group" {...bind('identity_group_ids')} />
      <Pick label="Entities" of="entity" {...bind('identity_entity_ids')} />
    </ActForm>
  )
}

/** A checkbox for each option. */
function Checks({
  label,
  field,
  value,
  onChange,
  options,
}: {
  label: string
  field: string
  value: string[]
  onChange: (ids: string[]) => void
  options: [id: string, label: string][]
}) {
  const { wrapper, control, apiName, notes } = useField({ label, field })
  return (
    <fieldset {...wrapper} aria-label={label} aria-describedby={control['aria-describedby']}>
      <div className="field-head">
        <span className="label">{label}</span>
        {apiName}
      </div>
      {options.map(([id, text]) => (
        <Check key={id} checked={value.includes(id)} onChange={(on) => onChange(on ? [...value, id] : value.filter((v) => v !== id))}>
          {text}
        </Check>
      ))}
      {notes}
    </fieldset>
  )
}
