import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { write } from '../../api/client'
import type { MfaapiEnforcementInfo } from '../../api/generated'
import { mounts } from '../../api/queries'
import { Check, Dialog, TextField, toast } from '../../kit'
import { differing } from '../../kit/fields'
import { useField } from '../../kit/inputs'
import { ActForm } from '../../kit/parts'
import { Pick } from '../identity/Pick'
import { called, kinds, methods } from './factors'

const fields = ['mfa_method_ids', 'auth_method_types', 'auth_method_accessors', 'identity_group_ids', 'identity_entity_ids'] as const
type Lists = Record<(typeof fields)[number], string[]>

/** Says which logins need a second factor, and which. */
export function EnforcementForm({ rule, onClose }: { rule?: MfaapiEnforcementInfo; onClose: () => void }) {
  const client = useQueryClient()
  const { data: known = [] } = useQuery(methods)
  const { data: mounted } = useQuery(mounts)
  const [typed, setTyped] = useState('')
  const name = rule?.name ?? typed.trim()
  const [lists, setLists] = useState(() => Object.fromEntries(fields.map((f) => [f, rule?.[f] ?? []])) as Lists)
  const [before] = useState(lists)
  const set = (field: keyof Lists) => (ids: string[]) => setLists((had) => ({ ...had, [field]: ids }))
  const types = [...new Set([...Object.values(mounted?.auth ?? {}).map((m) => m.type), ...lists.auth_method_types])].filter((t) => t !== 'token').sort()
  const accessors = Object.entries(mounted?.auth ?? {}).filter(([, m]) => m.accessor && m.type !== 'token')
  return (
    <Dialog title={rule?.name ?? 'Add a rule'} onClose={onClose}>
      <ActForm
        action="Save"
        cancel={onClose}
        disabled={!name}
        onSubmit={async (guard) => {
          if (lists.mfa_method_ids.length === 0) throw new Error('Choose at least one method.')
          if (fields.every((f) => f === 'mfa_method_ids' || lists[f].length === 0)) {
            throw new Error('Choose who the rule applies to: an auth method type, an auth method, a group or an entity.')
          }
          await guard.save({ kind: 'rule', under: 'identity/mfa/login-enforcement/', name, isNew: !rule }, (checked) =>
            write(`identity/mfa/login-enforcement/${name}`, rule ? differing(lists, before) : lists, checked),
          )
          await client.invalidateQueries({ queryKey: ['mfa'] })
          toast(`${name} saved.`)
          onClose()
        }}
      >
        {!rule && <TextField label="Name" field="name" value={typed} onChange={setTyped} code autoFocus required />}
        <Checks
          label="Any of these methods"
          field="mfa_method_ids"
          value={lists.mfa_method_ids}
          onChange={set('mfa_method_ids')}
          options={known.map((m) => [m.id, `${kinds[m.type]}: ${called(m)}`])}
        />
        <p className="muted">The rule applies to a login that matches an entry in any of the lists below.</p>
        <Checks
          label="Types of auth methods"
          field="auth_method_types"
          value={lists.auth_method_types}
          onChange={set('auth_method_types')}
          options={types.map((t) => [t, t])}
        />
        <Checks
          label="Auth methods"
          field="auth_method_accessors"
          value={lists.auth_method_accessors}
          onChange={set('auth_method_accessors')}
          options={accessors.map(([path, m]) => [m.accessor ?? '', path])}
        />
        <Pick label="Groups" of="group" value={lists.identity_group_ids} onChange={set('identity_group_ids')} />
        <Pick label="Entities" of="entity" value={lists.identity_entity_ids} onChange={set('identity_entity_ids')} />
      </ActForm>
    </Dialog>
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
