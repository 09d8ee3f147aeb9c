import { Select } from '../../kit'
import { type DatabaseType, databaseTypes, defaultType, typeOf } from './types'

/** Chooses a database type. Without `onChange`, it only shows it. */
export function TypeSelect({ type, onChange, hint }: { type: DatabaseType; onChange?: (type: DatabaseType) => void; hint?: string }) {
  return (
    <Select
      label="Database type"
      hint={hint}
      value={type.plugin}
      disabled={!onChange}
      onChange={(plugin) => onChange?.(typeOf(plugin) ?? defaultType)}
      options={databaseTypes.map((t) => ({ value: t.plugin, label: t.label }))}
    />
  )
}
