import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { useGrants } from '../../api/useGrants'
import { Loading, Select } from '../../kit'
import { Snippet } from '../../kit/parts'
import { record } from '../engines/records'
import { type KeySpec, keyFor } from './keyCommands'

const choices = [
  ...[2048, 3072, 4096, 8192].map((bits) => ({ value: `rsa:${bits}`, label: `RSA ${bits}` })),
  ...[256, 384, 521].map((bits) => ({ value: `ec:${bits}`, label: `EC P-${bits}` })),
  { value: 'ed25519', label: 'Ed25519' },
]

interface Props {
  mount: string
  /** Empty if it is not known which role applies. */
  role: string
  title: string
  command: (key: KeySpec) => string
}

/** A command that generates a key for a role. If the role cannot be read, the user chooses the key. */
export function KeySnippet({ mount, role, title, command }: Props) {
  const may = useGrants(mount, [`roles/${role}`])
  const stored = useQuery({ ...record(mount, 'roles', role), enabled: role !== '' && !!may?.(`roles/${role}`, 'read') })
  const [chosen, choose] = useState('rsa:2048')
  if (!may || stored.isLoading) return <Loading />
  if (stored.data) return <Snippet title={title} text={command(keyFor(stored.data))} />

  const [key_type, key_bits] = chosen.split(':')
  return (
    <>
      <div className="form-grid">
        <Select
          label="Key to generate"
          hint="The role could not be read. Choose the key that it requires."
          value={chosen}
          onChange={choose}
          options={choices}
        />
      </div>
      <Snippet title={title} text={command(keyFor({ key_type, key_bits }))} />
    </>
  )
}
