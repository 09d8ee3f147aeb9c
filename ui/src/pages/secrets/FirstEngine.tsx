import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { useState } from 'react'
import { write } from '../../api/client'
import { explain } from '../../api/errors'
import { type Mount, mounts, mountsChanged, useMay } from '../../api/queries'
import { Button, toast } from '../../kit'

/** Every namespace has these from the start. */
export const isBuiltIn = ({ type }: Mount) => /^(ns_)?(system|identity|cubbyhole)$/.test(type)

/** Whether there is no engine yet, and the token may both enable secret/ and store a secret in it. */
export function useOffersFirstEngine() {
  const { data } = useQuery(mounts)
  const mayEnable = useMay('sys/mounts/secret', 'create or update')
  const mayStore = useMay('secret/data/new-secret', 'create')
  return !!data && Object.values(data.secret).every(isBuiltIn) && mayEnable && mayStore
}

/** Enables KV version 2 at secret/, and opens it. */
export function EnableFirstEngine() {
  const client = useQueryClient()
  const navigate = useNavigate()
  const [busy, setBusy] = useState(false)

  async function enable() {
    setBusy(true)
    try {
      await write('sys/mounts/secret', { type: 'kv', options: { version: '2' } })
    } catch (error) {
      // If somebody else was faster, the refresh removes this button, so an error beside it would disappear too.
      toast(explain(error).what, 'bad')
      await mountsChanged(client)
      return setBusy(false)
    }

    await mountsChanged(client)
    toast('secret/ enabled.')
    await navigate({ to: '/secrets/$mount/list/$', params: { mount: 'secret/', _splat: '' } })
  }

  return (
    <Button look="primary" icon="key" busy={busy} onPress={() => void enable()}>
      Enable KV at secret/
    </Button>
  )
}
