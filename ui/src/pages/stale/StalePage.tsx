import { useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { PageHead, TextField } from '../../kit'
import { ActForm, Trail } from '../../kit/parts'
import { StaleSecrets } from './StaleSecrets'

/** All stale secrets, with a choice of path and thresholds. */
export default function StalePage() {
  const client = useQueryClient()
  const [input, setInput] = useState({ path: '', unread_days: '90', expires_within: '' })
  const [filter, setFilter] = useState(input)
  const bind = (name: keyof typeof input) => ({ value: input[name], onChange: (value: string) => setInput({ ...input, [name]: value }) })
  const submit = async () => (filter === input ? client.invalidateQueries({ queryKey: ['stale'] }) : setFilter(input))
  return (
    <div>
      <PageHead
        above={<Trail steps={[{ label: 'Secrets', link: { to: '/secrets' } }]} />}
        title="Stale secrets"
        about="KV secrets that have expired or expire soon, are due for rotation, or have not been read recently. Secrets with a certificate that expires soon are listed too."
      />
      <div className="stack">
        <div className="card pad">
          <ActForm action="Apply" onSubmit={submit}>
            <div className="columns">
              <TextField label="Path" hint="A mount or folder. Leave empty for all." {...bind('path')} code data-search />
              <TextField
                label="Days without a read"
                hint="Enter 0 to skip the check for unread secrets."
                type="number"
                min={0}
                required
                {...bind('unread_days')}
              />
              <TextField label="Expires within" hint="For example 14d. Leave empty for 7d, or 30d for certificates." {...bind('expires_within')} code />
            </div>
          </ActForm>
        </div>
        <StaleSecrets filter={filter} />
      </div>
    </div>
  )
}
