import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { foldForSearch } from '../../api/names'
import { Badge, Button, Name, Select, TextField } from '../../kit'
import { useField } from '../../kit/inputs'
import { named, type Of } from './identity'

const maxOptions = 300

interface Props {
  label: string
  field?: string
  of: Of
  value: string[]
  onChange: (ids: string[]) => void
  without?: string
  disabled?: boolean
}

/** Chooses several entities or groups by name, or by ID if they cannot be listed. */
export function Pick({ label, field, of, value, onChange, without, disabled }: Props) {
  const { data = [], error, isPending } = useQuery(named(of))
  const { wrapper, apiName, notes } = useField({ label, field })
  const [filter, setFilter] = useState('')
  const labels = new Map(data.map((n) => [n.id, n.label]))
  const nameOf = (id: string) => labels.get(id) ?? id
  const taken = new Set([without, ...value])
  const left = data.filter((n) => !taken.has(n.id) && foldForSearch(`${n.label} ${n.name} ${n.id}`).includes(foldForSearch(filter.trim())))
  const prompt =
    left.length > maxOptions ? `Add one of the first ${maxOptions}…` : left.length > 0 || isPending ? 'Add…' : filter ? 'No matches' : 'Nothing left to add'
  return (
    <div {...wrapper}>
      <div className="field-head">
        <span className="label">{label}</span>
        {apiName}
      </div>
      {value.length > 0 && (
        <div className="pick">
          {value.map((id) =>
            disabled ? (
              <Badge key={id}>{nameOf(id)}</Badge>
            ) : (
              <span key={id} className="chip">
                <Name>{nameOf(id)}</Name>
                <Button look="quiet" small icon="close" aria-label={`Remove ${nameOf(id)}`} onPress={() => onChange(value.filter((v) => v !== id))} />
              </span>
            ),
          )}
        </div>
      )}
      {!disabled && data.length > maxOptions && (
        <TextField
          label={`Filter ${label.toLowerCase()}`}
          hideLabel
          placeholder="Filter by name or ID"
          value={filter}
          onChange={setFilter}
          onKeyDown={(e) => e.key === 'Enter' && e.preventDefault()}
        />
      )}
      {!disabled &&
        (error ? (
          <AddById label={label} onAdd={(id) => onChange([...value, id])} />
        ) : (
          <Select
            label={`Add to ${label.toLowerCase()}`}
            hideLabel
            value=""
            onChange={(id) => id && onChange([...value, id])}
            options={[{ value: '', label: prompt }, ...left.slice(0, maxOptions).map((n) => ({ value: n.id, label: n.label }))]}
          />
        ))}
      {notes}
    </div>
  )
}

function AddById({ label, onAdd }: { label: string; onAdd: (id: string) => void }) {
  return (
    <TextField
      label={`Add to ${label.toLowerCase()}`}
      hideLabel
      placeholder="ID; press Enter to add"
      code
      onKeyDown={(e) => {
        if (e.key !== 'Enter') return
        e.preventDefault()
        if (e.currentTarget.value.trim()) onAdd(e.currentTarget.value.trim())
        e.currentTarget.value = ''
      }}
    />
  )
}
