import { useState } from 'react'
import { Check } from '../../kit'
import { isKept, setKept, useIsOwn } from './ownSnapshot'
import { useMayUnload } from './snapshot'

/** In a recovery's confirmation, lets the user keep a snapshot that would be unloaded afterwards. */
export function KeepLoaded({ id }: { id: string }) {
  const isOwn = useIsOwn(id)
  const mayUnload = useMayUnload()
  const [checked, setChecked] = useState(isKept)
  if (!isOwn || !mayUnload) return null

  const change = (keep: boolean) => {
    setChecked(keep)
    setKept(keep)
  }
  return (
    <Check checked={checked} onChange={change}>
      Keep the snapshot loaded to recover more
    </Check>
  )
}
