import { useQuery } from '@tanstack/react-query'
import type { ComponentProps } from 'react'
import { list } from '../api/client'
import { Note, Select, TextArea } from '.'

/** Policy names, one per line, with a menu of existing policies. An unknown name only gets a warning, because it may be created later. */
export default function PolicyField(props: ComponentProps<typeof TextArea> & { value: string; onChange: (value: string) => void }) {
  const { value, onChange } = props
  const { data: known } = useQuery({
    queryKey: ['policies', 'offered'],
    staleTime: 30_000,
    queryFn: ({ signal }) => list('sys/policies/acl', { signal }).catch(() => null),
  })
  const given = value
    .split('\n')
    .map((l) => l.trim().toLowerCase())
    .filter(Boolean)
  const missing = known ? given.filter((n) => !known.includes(n) && n !== 'root') : []
  const more = known?.filter((n) => n !== 'root' && !given.includes(n)) ?? []
  return (
    <div className="stack-s">
      <TextArea {...props} rows={2} code />
      {more.length > 0 && (
        <Select
          label="Add a policy"
          hideLabel
          value=""
          onChange={(name) => onChange([...given, name].join('\n'))}
          options={[{ value: '', label: 'Add a policy…' }, ...more.map((n) => ({ value: n, label: n }))]}
        />
      )}
      {missing.length > 0 && <Note kind="warn">There is no policy called {missing.join(', ')} yet. It grants nothing until you create it.</Note>}
    </div>
  )
}
