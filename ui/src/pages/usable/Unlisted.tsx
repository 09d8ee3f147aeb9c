import { useQuery } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { type FormEvent, useState } from 'react'
import { mounts } from '../../api/queries'
import { Button, capital, Loading, TextField } from '../../kit'
import { UsableList } from './UsableList'
import { itemLink, useUsable } from './usable'

/** Replaces a list that the token may not read. It offers the records that the token's rules name, and a field for any other name. */
export function Unlisted({ mount, collection, one }: { mount: string; collection: string; one: string }) {
  const items = useUsable(mount, collection)
  const type = useQuery(mounts).data?.secret[mount]?.type ?? ''
  const [name, setName] = useState('')
  const navigate = useNavigate()
  if (!items) return <Loading />
  const named = items.filter((item) => !item.wildcard)
  const patterns = items.filter((item) => item.wildcard).map((item) => (item.name === '*' ? 'any name' : item.name))
  const open = (e: FormEvent) => {
    e.preventDefault()
    if (name) void navigate(itemLink({ mount, type, collection, name }))
  }
  return (
    <div className="stack">
      {named.length > 0 && <UsableList items={named} />}
      <form className="row-top open-by-name" onSubmit={open}>
        <div className="grow">
          <TextField
            label={`${capital(one)} name`}
            placeholder={`${capital(one)} name`}
            hint={`Your token is not allowed to see the full list. ${patterns.length > 0 ? `Your policies allow ${patterns.join(', ')}.` : 'Enter a name to open that item directly.'}`}
            hideLabel
            value={name}
            onChange={setName}
            code
          />
        </div>
        <Button type="submit">Open</Button>
      </form>
    </div>
  )
}
